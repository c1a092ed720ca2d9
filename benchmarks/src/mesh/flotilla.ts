import { readFileSync } from 'node:fs';
import { meshAgent, runInMesh, serveMesh } from '@flotilla/mesh';
import type { Subject } from '../harness/subject.ts';
import type { MeasuredServer } from '../load/measured-server.ts';
import { openScratch } from '../load/scratch.ts';
import {
	type EchoClient,
	type EchoOptions,
	echoSubject,
	type Message,
} from '../remote-call/echo.ts';
import { EchoService, echo, echoes } from '../remote-call/flotilla.ts';

const listen = { host: '127.0.0.1', port: 0 };

/** Starts a control plane, and gives both sides of a subject the way into its mesh as their option. */
export async function withControlPlane(options: EchoOptions): Promise<Subject<Message>> {
	await using opened = new AsyncDisposableStack();
	const { directory } = (await openScratch(opened, false)).scratch;
	const external = Array.from({ length: 999 }, (_, index) => `other-${index}`);
	const allow = [...external, 'gateway'].map((from) => ({
		from,
		to: 'echo',
		operations: ['echo'],
	}));
	const { url, token } = opened.use(
		await serveMesh(
			{ domain: 'bench.internal', external, allow },
			{ dataDir: `${directory}/control`, contracts: [EchoService], listen },
		),
	);
	const joining = async (name: string) => ({
		url,
		token: await token([name]),
		directory: `${directory}/${name}`,
	});
	const option = JSON.stringify({ echo: await joining('echo'), gateway: await joining('gateway') });
	const subject = await echoSubject({ ...options, option });
	opened.defer(() => subject.close?.());
	const running = opened.move();
	return { ...subject, close: () => running.disposeAsync() };
}

export async function serve(option: string): Promise<MeasuredServer> {
	const mesh = JSON.parse(option).echo;
	const fleet = await runInMesh(echoes, {
		mesh,
		dataDir: mesh.directory,
		serve: ['echo'],
		transport: { listen },
		logLevel: 'warn',
	});
	return { port: fleet.address?.port ?? 0, handlerRuns: () => echo.runs };
}

export async function connect(_port: number, option: string): Promise<EchoClient> {
	const mesh = JSON.parse(option).gateway;
	const fleet = await runInMesh(echoes, {
		mesh,
		dataDir: mesh.directory,
		serve: [],
		logLevel: 'warn',
	});
	const client = fleet.client(EchoService);
	return { echo: (message) => client.echo(message), close: () => fleet.close() };
}

/** The authorities and the identity for one side of another system. */
export async function certificatesOf(name: string, option: string): Promise<Buffer[]> {
	const joining = JSON.parse(option)[name];
	await using _agent = await meshAgent(name, joining);
	return ['authorities', 'identity'].map((file) =>
		readFileSync(`${joining.directory}/${file}.pem`),
	);
}
