// The files of Google and GitHub, unchanged, with their standard clients.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { simulate } from '@flotilla/simulator';
import { type sendUnaryData, status } from '@grpc/grpc-js';
import { openApp } from '../gateway/testing-library.ts';
import { grpcClient, grpcServer, httpServer, type Message, serviceIn } from './testing-peers.ts';
import { openProject } from './testing-project.ts';

const peers = join(import.meta.dirname, 'peers');
const protos = join(peers, 'node_modules/google-proto-files');
const files = {
	pubsub: join(protos, 'google/pubsub/v1/pubsub.proto'),
	firestore: join(protos, 'google/firestore/v1/firestore.proto'),
	github: join(peers, 'node_modules/@octokit/openapi/generated/api.github.com.json'),
};
const { FLOTILLA_GRPCURL: grpcurl = '' } = process.env;
const skip = !(existsSync(protos) && grpcurl) && 'needs the engines api-peers and grpcurl';

const imports = `
import { app, contract, service } from 'flotilla';
import { Github } from './github.ts';
import { Publisher } from './pubsub.ts';
export const label = { id: 1, node_id: 'n', url: 'https://a.example', name: 'bug', description: null, color: 'f00', default: false, archived_at: null, archived_by: null };`;

const served = `${imports}
import { Firestore } from './firestore.ts';

export default app('served', [
	service(Publisher, { migrations: [] }, ({ tx }) => ({
		queries: { getTopic: ({ topic }, { errors }) => Promise.reject(errors.notFound({ message: topic })) },
		commands: { publish: ({ messages }) => tx(() => ({ messageIds: messages.map((one) => atob(one.data) + one.attributes.n) })) },
	})),
	service(Firestore, () => ({
		queries: {
			async *runQuery({ structuredQuery }) {
				for (const { fieldFilter } of structuredQuery?.where?.compositeFilter?.filters ?? []) {
					yield { document: { fields: { [fieldFilter?.op ?? '']: fieldFilter?.value ?? {} } }, readTime: '1970-01-01T00:01:00Z' };
				}
			},
		},
	})),
	service(Github, { migrations: [] }, ({ tx }) => ({
		queries: {
			issuesListLabelsForRepo: ({ page, per_page }) => ({ body: [{ ...label, id: page * per_page }], link: page === 1 ? '</repos/a/b/labels?page=2>; rel="next"' : undefined }),
			issuesGetLabel: ({ name }, { errors }) => Promise.reject(errors.notFound({ message: 'No ' + name })),
		},
		commands: {
			issuesCreateLabel: ({ name }) => tx(() => ({ body: { ...label, name }, location: '/labels/1' })),
			issuesDeleteLabel: () => tx(() => {}),
		},
	})),
]);`;

const calling = `${imports}
import { externalApi } from '@flotilla/gateway/external';
import type { Scenario } from '@flotilla/simulator';
import { z } from 'zod';

const Relay = contract('relay', { version: 1, commands: { run: { auth: 'public', http: 'POST /run', output: z.array(z.string()), idempotent: true } } });
const relay = service(Relay, { needs: { github: Github, publisher: Publisher } }, ({ call }) => ({
	commands: {
		async run() {
			const { color } = await call.github.issuesGetLabel({ owner: 'a', repo: 'b', name: 'help wanted' });
			return (await call.publisher.publish({ topic: color })).messageIds;
		},
	},
}));
export const appWith = (github = {}, publisher = {}) => app('relay', [relay, externalApi(Github, github), externalApi(Publisher, publisher)]);
export default appWith();

export const scenario: Scenario = async (world) => {
	world.double(Github, { issuesGetLabel: ({ name }) => ({ ...label, name }) });
	world.double(Publisher, { publish: ({ topic }) => ({ messageIds: [topic] }) });
	await world.times(20, async () => {
		if ((await world.retry(() => world.client(Relay).run()))[0] !== 'f00') throw new Error('Wrong id');
	});
};`;

test('the APIs of Google and GitHub', { skip }, async (t) => {
	using project = openProject();
	const auth = 'public';
	await project.import('pubsub.ts', files.pubsub, { auth, only: ['GetTopic', 'Publish'] });
	await project.import('firestore.ts', files.firestore, { auth, only: ['RunQuery'] });
	const only = ['get-label', 'create-label', 'delete-label', 'list-labels-for-repo'].map(
		(name) => `issues/${name}`,
	);
	await project.import('github.ts', files.github, { name: 'github', auth, only });
	const publisher = serviceIn(files.pubsub, 'google.pubsub.v1.Publisher', [protos]);
	await using gateway = await openApp((await project.load('served.ts', served)).default, {
		grpc: true,
	});
	const callingUrl = pathToFileURL(project.write('calling.ts', calling)).href;
	const { appWith, scenario, label } = await import(callingUrl);

	await t.test('whole APIs load and compile, and so do the services', async () => {
		const counts: number[] = [];
		for (const [name, file] of Object.entries(files)) {
			const { contracts } = await project.import(`whole-${name}.ts`, file);
			counts.push(contracts.flatMap(({ operations }) => [...operations]).length);
		}
		assert.deepEqual(counts, [24, 15, 1_228]);
		project.compile();
	});

	await t.test('grpc-js calls Pub/Sub and Firestore with their own files', async () => {
		using topics = grpcClient(publisher, gateway.url);
		assert.deepEqual(
			await topics.call('Publish', {
				messages: [{ data: Buffer.from('a'), attributes: { n: '1' } }],
			}),
			{ messageIds: ['a1'] },
		);
		await assert.rejects(topics.call('GetTopic', { topic: 't' }), {
			code: status.NOT_FOUND,
			details: 't',
		});
		await assert.rejects(topics.call('ListTopics', {}), { code: status.UNIMPLEMENTED });
		using documents = grpcClient(
			serviceIn(files.firestore, 'google.firestore.v1.Firestore', [protos]),
			gateway.url,
		);
		const values = [
			{ integerValue: '9223372036854775807' },
			{ arrayValue: { values: [{ nullValue: 'NULL_VALUE' }, { booleanValue: false }] } },
		];
		const filters = values.map((value) => ({ fieldFilter: { op: 'IN', value } }));
		const found = await documents
			.stream('RunQuery', { structuredQuery: { where: { compositeFilter: { filters } } } })
			.toArray();
		assert.partialDeepStrictEqual(
			found,
			values.map((IN) => ({ document: { fields: { IN } }, readTime: { seconds: '60' } })),
		);
	});

	await t.test('grpcurl finds the types by reflection', async () => {
		const request =
			'{"structured_query":{"where":{"composite_filter":{"filters":[{"field_filter":{"op":"IN","value":{"geo_point_value":{"latitude":1}}}}]}}}}';
		const { stdout } = await promisify(execFile)(grpcurl, [
			'-plaintext',
			'-d',
			request,
			new URL(gateway.url).host,
			'google.firestore.v1.Firestore/RunQuery',
		]);
		assert.deepEqual(JSON.parse(stdout).document.fields, {
			IN: { geoPointValue: { latitude: 1 } },
		});
	});

	await t.test('Octokit creates, pages and deletes labels', async () => {
		const { Octokit } = await import(pathToFileURL(join(peers, 'octokit.mjs')).href);
		const { issues, paginate } = new Octokit({ baseUrl: gateway.url, log: { error() {} } });
		const repository = { owner: 'a', repo: 'b' };
		assert.partialDeepStrictEqual(await issues.createLabel({ ...repository, name: 'x' }), {
			status: 201,
			data: { name: 'x' },
			headers: { location: '/labels/1' },
		});
		assert.partialDeepStrictEqual(await paginate(issues.listLabelsForRepo, repository), [
			{ id: 30 },
			{ id: 60 },
		]);
		await assert.rejects(issues.getLabel({ ...repository, name: 'help wanted' }), {
			status: 404,
			message: 'No help wanted',
		});
		assert.equal((await issues.deleteLabel({ ...repository, name: 'x' })).status, 204);
	});

	await t.test('a service calls a plain HTTP server and a plain gRPC server', async () => {
		using web = await httpServer((response) => response.end(JSON.stringify(label)));
		const Publish = ({ request }: { request: Message }, respond: sendUnaryData<Message>) =>
			respond(null, { messageIds: [request.topic] });
		using grpc = await grpcServer(publisher, { Publish });
		await using relay = await openApp(appWith({ url: web.url }, { url: grpc.url }));
		assert.deepEqual((await relay.send('POST /v1/run')).json, ['f00']);
		assert.equal(web.requests[0]?.line, 'GET /repos/a/b/labels/help%20wanted');
	});

	await t.test('that service is simulated against doubles', async () => {
		for (const seed of [1, 2])
			assert.deepEqual((await simulate(callingUrl, { seed }, scenario)).failures, []);
	});
});
