import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { openScratch } from '../load/scratch.ts';
import { execute, flotilla, report } from './commands.ts';
import { kubectl, startControlPlane } from './control-plane.ts';
import { PodRunner } from './pod-runner.ts';

const TABLE = 'create table visits (id text primary key)';
const COLUMN = 'alter table visits add column note text';

/** The images in the order of their rollouts, and the one that must serve afterwards. */
const ROLLOUTS = [
	{ image: 'visits:1', sql: [TABLE], serving: 'visits:1' },
	{ image: 'visits:bad-migration', sql: [TABLE, 'drop table missing'], serving: 'visits:1' },
	{ image: 'visits:bad-start', sql: [TABLE, COLUMN], serving: 'visits:1' },
	{ image: 'visits:2', sql: [TABLE, COLUMN], serving: 'visits:2' },
] as const;

const PROCESSES = {
	postgres: { gateway: { serve: [] }, back: { serve: ['visits'], instances: 2 } },
	replicated: { gateway: { instances: 3 } },
};

const appOf = ({ image, sql }: (typeof ROLLOUTS)[number]): string => `
import { app, contract, service } from '${import.meta.resolve('flotilla')}';
import { z } from '${import.meta.resolve('zod')}';
const Id = z.object({ id: z.string() });
const Visits = contract('visits', { version: 1, commands: { add: { input: Id, output: Id, http: 'POST /visits', auth: 'public' } } });
const migrations = ${JSON.stringify(sql)}.map((sql, at) => ({ name: 'step-' + at, sql }));
export default app('visits', [service(Visits, { migrations }, ({ tx }) => ({
	start() { if (${image === 'visits:bad-start'}) throw new Error('a bug'); },
	commands: { add: ({ id }) => tx((t) => t.one(Id)\`insert into visits (id) values (\${id}) returning id\`) },
}))]);`;

/** Runs the generated `rollout.sh` against the real controllers of Kubernetes, with good and bad versions, under load. */
export async function kubernetes(storage: keyof typeof PROCESSES): Promise<void> {
	await using opened = new AsyncDisposableStack();
	const { directory, databaseUrl = '' } = (await openScratch(opened, storage === 'postgres'))
		.scratch;
	const config = `export default ${JSON.stringify({ logLevel: 'error', processes: PROCESSES[storage] })};`;
	for (const rollout of ROLLOUTS) {
		mkdirSync(join(directory, rollout.image));
		writeFileSync(join(directory, rollout.image, 'app.mjs'), appOf(rollout));
		writeFileSync(join(directory, rollout.image, 'flotilla.config.mjs'), config);
	}
	await flotilla([
		'deploy',
		'kubernetes',
		`${directory}/visits:1`,
		'--image',
		'visits:1',
		'--storage',
		storage,
		'--trusted-proxies',
		'10.0.0.0/8',
		'--out',
		directory,
	]);
	const api = await startControlPlane(opened, directory);
	await kubectl('create namespace visits');
	await kubectl('label namespace visits pod-security.kubernetes.io/enforce=restricted');
	await kubectl('create secret generic visits --namespace visits');
	const secret = { FLOTILLA_DATABASE: databaseUrl, FLOTILLA_FLEET_TOKEN: randomUUID() };
	const pods = opened.use(
		new PodRunner({ pods: `${api}/api/v1/namespaces/visits/pods`, directory, secret }),
	);
	for (const { image, serving } of ROLLOUTS) {
		const script = execute(['sh', join(directory, 'rollout.sh'), image], {
			TIMEOUT: image === serving ? '5m' : '40s',
		});
		const responses = pods.ready.length === 0 ? [] : await callDuring(script, pods);
		const { code, stderr } = await script;
		// The runner notices deleted pods a moment later.
		await setTimeout(2_000);
		const [images, failed] = [
			pods.ready.map((pod) => pod.image),
			responses.filter((ok) => !ok).length,
		];
		const isServed = images.length === 3 && images.every((one) => one === serving);
		report(
			{ storage, image, code, stderr, images, calls: responses.length, failed },
			isServed && failed === 0 && code === (image === serving ? 0 : 1),
		);
	}
}

/** Sends commands to the ready gateways in turn, without retries. @returns Whether each succeeded. */
async function callDuring(work: Promise<unknown>, pods: PodRunner): Promise<readonly boolean[]> {
	const responses: Promise<boolean>[] = [];
	while ((await Promise.race([work, setTimeout(200)])) === undefined) {
		const gateways = pods.ready.filter(({ name }) => name.includes('gateway'));
		const address = gateways[responses.length % gateways.length]?.address;
		const request = {
			method: 'POST',
			headers: { 'content-type': 'application/json' },
			body: JSON.stringify({ id: randomUUID() }),
		};
		const response = address
			? fetch(`http://${address}:8080/v1/visits`, request)
			: Promise.reject();
		responses.push(
			response.then(
				({ ok }) => ok,
				() => false,
			),
		);
	}
	return Promise.all(responses);
}
