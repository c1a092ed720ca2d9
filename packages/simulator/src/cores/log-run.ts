import type { LogProtocol, Proposal } from '@flotilla/protocols';
import { Datagrams } from './datagrams.ts';
import { LogChecker } from './log-checker.ts';
import { type LogGroup, LogReplica, type LogSettings } from './log-replica.ts';
import { RegisterHistory } from './register-history.ts';
import { storm } from './storm.ts';
import { calmWeather, drawWeather, FAIR } from './weather.ts';
import type { CoreWorld, Patience } from './world.ts';

const NAMES = [...'abcdefghij'];
/** In election timeouts. The time to recover includes the end of pauses, which last up to 6. */
const STORM = 100;
const RECOVERY = 30;
/** Two messages and a sync at their slowest, without faults. */
const ROUND_TRIP_MS = 3 * FAIR.latencyMs + 2 * FAIR.syncMs;

/** Runs clients and operators under faults, then demands that the group works again. */
export function runLog(world: CoreWorld, protocol: LogProtocol<unknown, unknown>): void {
	const group = createGroup(world, protocol, drawSettings(world));
	const { electionMs } = group.tuning;
	const untilMs = STORM * electionMs;
	world.repeat({ meanMs: electionMs * world.pick([0.05, 0.2, 1]), untilMs }, clientOf(group));
	for (const operate of [changeMembers, handOver]) {
		const meanMs = electionMs * world.pick([1, 8]);
		if (world.happens(0.5)) world.repeat({ meanMs, untilMs }, () => operate(group));
	}
	storm(world, {
		...group,
		forMs: untilMs,
		timeoutMs: electionMs,
		machines: () => [...group.replicas.values()].map(({ machine }) => machine),
		leader: () => leaderOf(group)?.machine,
	});
	recover(group, { everyMs: electionMs / 2, timeoutMs: RECOVERY * electionMs });
	group.history.check();
}

/** A run that fits a picture: an election, a write, the loss of the leader, another election. */
export function tourLog(world: CoreWorld, protocol: LogProtocol<unknown, unknown>): void {
	const group = createGroup(world, protocol, {
		founders: NAMES.slice(0, 3),
		tuning: { electionMs: 500 },
		weather: calmWeather(),
		entriesPerSnapshot: Infinity,
	});
	const patience = { everyMs: 10, timeoutMs: RECOVERY * group.tuning.electionMs };
	const hasWriter = (): boolean => leaderOf(group)?.status?.isWriter === true;
	world.eventually('a member leads', patience, hasWriter);
	world.run(10);
	leaderOf(group)?.write();
	world.run(1.6);
	leaderOf(group)?.machine.crash();
	world.eventually('another member leads', patience, hasWriter);
	world.run(10);
}

function drawSettings(world: CoreWorld): LogSettings {
	const electionMs = world.pick([60, 150, 600]);
	return {
		founders: NAMES.slice(0, world.pick([1, 2, 3, 3, 3, 3, 4, 5, 5, 7])),
		tuning: {
			electionMs,
			heartbeatMs: electionMs / world.pick([3, 5, 10]),
			messageBytes: world.pick([40, 150, 10_000]),
			inFlightBytes: world.pick([1, 300, 100_000]),
			undecidedBytes: world.pick([200, 600]),
			keptBytes: world.pick([1, 400]),
		},
		weather: drawWeather(world, electionMs),
		entriesPerSnapshot: world.pick([3, 20, 100, Infinity]),
	};
}

function createGroup(
	world: CoreWorld,
	protocol: LogGroup['protocol'],
	settings: LogSettings,
): LogGroup {
	const group: LogGroup = {
		...settings,
		world,
		protocol,
		network: new Datagrams(world, { weather: settings.weather, codec: protocol.messages }),
		checker: new LogChecker(world, settings.founders),
		history: new RegisterHistory(world),
		replicas: new Map(),
	};
	for (const name of settings.founders) group.replicas.set(name, new LogReplica(name, group));
	return group;
}

/** Picks one of the members that believe to lead. */
function leaderOf({ world, replicas }: LogGroup): LogReplica | undefined {
	return world.pick([...replicas.values()].filter(({ status }) => status?.role === 'leader'));
}

function clientOf(group: LogGroup): () => void {
	const { world, replicas } = group;
	const readShare = world.pick([0.1, 0.5, 0.8]);
	const proposals: Proposal[] = [];
	return () => {
		const isRead = world.happens(readShare);
		const isAimed = world.happens(isRead ? 0.3 : 0.9);
		const replica = (isAimed && leaderOf(group)) || world.pick([...replicas.values()]);
		if (isRead) replica.read();
		else if (proposals.length === 0 || world.happens(0.9)) proposals.push(replica.write());
		else replica.propose(world.pick(proposals.slice(-5)));
	};
}

/** Removed members keep running, and may be added again. */
function changeMembers(group: LogGroup): void {
	const { world, replicas, founders, checker } = group;
	const leader = leaderOf(group);
	if (leader === undefined) return;
	const member = world.pick(NAMES.slice(0, founders.length + 2));
	if (!replicas.has(member)) replicas.set(member, new LogReplica(member, group));
	const isVoter = checker.latest.membership.voters.includes(member);
	const kind = world.happens(isVoter ? 0.6 : 0.1) ? 'remove' : 'add';
	world.remark(leader.machine.name, `is asked to ${kind} ${member}`);
	leader.machine.notify({ kind, id: leader.newId(), member });
}

function handOver(group: LogGroup): void {
	leaderOf(group)?.machine.notify({ kind: 'hand-over' });
}

function recover(group: LogGroup, patience: Patience): void {
	const { world, checker, replicas } = group;
	const ids: string[] = [];
	world.eventually('a write takes effect', patience, () => {
		if (ids.some((id) => checker.hasTakenEffect(id))) return true;
		const leader = leaderOf(group);
		if (leader !== undefined) ids.push(leader.write().id);
		return false;
	});
	// With the smallest tuning, a member that joined late gets one entry for each round trip.
	const catchUp = {
		...patience,
		timeoutMs: patience.timeoutMs + checker.latest.index * ROUND_TRIP_MS,
	};
	world.eventually('every member votes, and reads the last write', catchUp, () => {
		const { index, membership } = checker.latest;
		const voters = membership.voters.flatMap((voter) => replicas.get(voter) ?? []);
		const behind = voters.filter(({ lastReadIndex }) => lastReadIndex < index);
		for (const replica of behind) replica.read();
		return behind.length === 0 && membership.learners.length === 0;
	});
}
