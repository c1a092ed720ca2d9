import { lookup } from 'node:dns/promises';
import { join } from 'node:path';
import { credentials, granting, type Verifier } from '@flotilla/gateway';
import { serve } from '@flotilla/server';
import {
	DEVELOPER_TOKEN_FILE,
	gatewayAddresses,
	projectOf,
	shownPath,
	UsageError,
} from '@flotilla/server/cli';
import {
	directoriesOf,
	furtherShards,
	type LoadedProject,
	runProject,
	verifierOf,
	writeRunning,
} from '@flotilla/server/project';
import type { Fleet } from 'flotilla/run';
import { openConsoleOf } from '../console/serve.ts';
import { extendLock } from '../contract/write-lock.ts';
import { callLine } from './call-line.ts';
import { developer, isLoopback } from './developer.ts';
import { type DevMessage, type DevRequest, DRAIN_MS } from './messages.ts';

/** Runs a project in this process, and accepts the developer token. */
export async function runInDevelopment(
	request: DevRequest,
	send: (message: DevMessage) => void,
): Promise<void> {
	try {
		await run(request, send);
	} catch (error) {
		if (!(error instanceof UsageError)) throw error;
		console.error(`error: ${error.message}`);
		// Timers or servers of the module could keep the process alive.
		process.exit(1);
	}
}

async function run(request: DevRequest, send: (message: DevMessage) => void): Promise<void> {
	await runProject({
		project: projectOf(request.path, request.flags),
		flags: request.flags,
		arguments: request.arguments,
		onScript: () => send({ kind: 'script' }),
		start: (loaded) => start(loaded, send),
	});
}

async function start(
	{ app, settings: configured }: LoadedProject,
	send: (message: DevMessage) => void,
): Promise<AsyncDisposable> {
	const settings = withOneShard(configured);
	extendLock(app, settings.projectDir);
	// The name of a host is resolved once, so that the developer token is decided for the address that is bound.
	const { address: host } = await lookup(settings.host).catch(() => ({ address: settings.host }));
	const isLocal = isLoopback(host);
	const { dataDir: data } = directoriesOf(app, settings);
	const verifier = async (fleet: Fleet): Promise<Verifier> => {
		const [own, configured] = [await developer(fleet, data), await verifierOf(settings, fleet)];
		if (configured === undefined) return own;
		// Production has no developer, so the configured verifier need not reckon with one.
		return credentials(own, granting({ tenants: 'all', scopes: 'all' }, configured));
	};
	const tokenFile = shownPath(join(data, DEVELOPER_TOKEN_FILE));
	const hint = `In development, a token for all operations is in the file ${tokenFile}.`;
	const description = [settings.description, hint].filter(Boolean).join('\n\n');
	await using opened = new AsyncDisposableStack();
	// A change of the file restarts this process, so the server need not watch it.
	const server = opened.use(
		await serve(
			{
				telemetry: 'local',
				...settings,
				app,
				host,
				cpus: 1,
				// No load balancer has to notice the end, and no other instance takes over.
				limits: { drainMs: DRAIN_MS, idleLingerMs: 0, ...settings.limits },
				...(isLocal && { auth: { verifier }, description }),
			},
			{ environment: {} },
		),
	);
	const { fleet, gateway, collector } = server;
	if (gateway === undefined) {
		throw new UsageError('`flotilla dev` runs the whole app. To run a part, use `flotilla run`.');
	}
	opened.use(openConsoleOf(server, isLocal));
	await writeRunning(fleet, data, { url: gateway.url, hasDeveloper: isLocal });
	const call = await callLine(fleet.contracts, { data, isOpen: isLocal });
	send({
		kind: 'running',
		...gatewayAddresses(gateway.url, fleet.contracts, settings),
		consoleUrl: collector?.url,
		app: app.name,
		processId: process.pid,
		data,
		drainMs: fleet.limits.drainMs,
		...(call !== undefined && { call }),
		...(!isLocal && { noDeveloper: `${settings.host} can be reached from other machines` }),
		...(settings.port === 0 && { chosenPort: gateway.address.port }),
	});
	return opened.move();
}

/** Embedded databases have one shard, whatever production has. */
function withOneShard(settings: LoadedProject['settings']): LoadedProject['settings'] {
	const { shard: _, shards: __, ...alone } = settings;
	if (settings.databases === undefined) return alone;
	if (furtherShards(settings).length === 0) return settings;
	throw new UsageError(
		'`flotilla dev` runs one process, but each shard needs its own. Use `flotilla up`, or unset `databases` to develop on one embedded shard.',
	);
}
