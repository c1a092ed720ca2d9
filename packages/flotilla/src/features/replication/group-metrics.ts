import type { Metrics } from '../../telemetry/metrics.ts';
import type { ReplicaStatus } from '../consensus/replica.ts';
import type { Roster } from './roster.ts';

const reachable = 'flotilla.replication.member_reachable';
const lag = 'flotilla.replication.lag_entries';

/** Sets the gauges of the group as this member sees it. It sends nothing: the roster polls the others anyway. */
export function measureGroup(
	metrics: Metrics,
	status: ReplicaStatus | undefined,
	roster: Roster,
): void {
	const { member, leader, term = 0, members = [] } = status ?? {};
	const set = (name: string, help: string, value: number | boolean, labels = {}): void => {
		metrics.gauge(name, help, labels).value = Number(value);
	};
	const hasLeader = leader !== undefined;
	set('flotilla.replication.has_leader', 'Whether this member knows a leader.', hasLeader);
	set(
		'flotilla.replication.is_leader',
		'Whether this member leads.',
		hasLeader && leader === member,
	);
	set('flotilla.replication.term', 'The term, which grows with each election.', term);
	// A removed member must not stay unreachable forever.
	metrics.remove(reachable);
	metrics.remove(lag);
	for (const { name, address } of members) {
		const behind = roster.lastBehind(address);
		if (behind === undefined) continue;
		set(reachable, 'Whether a member responds to this one.', behind !== null, { member: name });
		if (behind === null) continue;
		set(lag, 'Decided entries that a member has yet to apply.', behind, { member: name });
	}
}
