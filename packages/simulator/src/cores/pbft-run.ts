import type { PbftProtocol } from '@flotilla/protocols';
import { falsified, Liars, TWIN } from './liars.ts';
import { PbftGroup } from './pbft-group.ts';
import { storm } from './storm.ts';
import { calmWeather, drawWeather } from './weather.ts';
import type { CoreWorld } from './world.ts';

const TIMEOUT_MS = 120;
/** In timeouts. Two liars in a row may each hold a view change and a view for 32 of them. */
const STORM = 30;
const RECOVERY = 200;

/** Runs clients against f liars, or one more, under faults; then requires responses despite the liars. */
export function runPbft(
	world: CoreWorld,
	{
		protocol,
		hasExtraByzantineMember,
	}: { protocol: PbftProtocol; hasExtraByzantineMember: boolean },
): void {
	const f = world.pick([1, 1, 1, 1, 2]);
	const members = [...'abcdefg'].slice(0, 3 * f + 1);
	const clients = [...'xyz'];
	const firstLiar = world.pick([0, 0, 1, 2]);
	const liars = new Liars(
		world,
		members.slice(firstLiar, firstLiar + f + Number(hasExtraByzantineMember)),
	);
	const weather = drawWeather(world, TIMEOUT_MS);
	const tuning = {
		timeoutMs: TIMEOUT_MS,
		repeatMs: TIMEOUT_MS / world.pick([2, 3]),
		checkpointBatches: world.pick([1, 3, 8]),
		batchRequests: world.pick([1, 3]),
	};
	const group = new PbftGroup(world, { protocol, members, clients, liars, tuning, weather });
	for (const name of liars.names) group.addReplica(name + TWIN);
	const untilMs = STORM * TIMEOUT_MS;
	const drawSides = (): void => liars.drawSides([...members, ...clients]);
	drawSides();
	world.repeat({ meanMs: TIMEOUT_MS * world.pick([1, 10]), untilMs }, drawSides);
	world.repeat({ meanMs: TIMEOUT_MS * world.pick([0.2, 1]), untilMs }, () => {
		group.call(world.pick(clients), world.pick(['read', 'write']));
	});
	storm(world, {
		forMs: untilMs,
		timeoutMs: TIMEOUT_MS,
		weather,
		network: group.network,
		machines: () => group.replicas,
		leader: () => group.replicas[group.view % members.length],
	});
	for (const client of clients) group.call(client, 'read');
	const patience = { everyMs: TIMEOUT_MS, timeoutMs: RECOVERY * TIMEOUT_MS };
	world.eventually('every call returns', patience, () => group.calling.size === 0);
	world.eventually('every correct member catches up', patience, () => group.isSettled);
	group.history.check();
}

/** A run that fits a picture: one call, and a member that lies to the client. */
export function tourPbft(world: CoreWorld, protocol: PbftProtocol): void {
	const group = new PbftGroup(world, {
		protocol,
		members: [...'abcd'],
		clients: ['x'],
		liars: {
			names: ['d'],
			machineOf: (_, to) => to,
			distort: (message) => (message.kind === 'reply' ? falsified(message) : undefined),
		},
		tuning: {},
		weather: calmWeather(),
	});
	world.fault(['d'], 'withholds its votes, and lies');
	world.run(1);
	group.call('x', 'write');
	world.eventually('the call returns', { everyMs: 50, timeoutMs: 50 }, () => group.isSettled);
}
