import { Cancellation } from '../context/cancellation.ts';
import { lastingAddress } from '../context/identity.ts';
import type { Contract } from '../contract/contract.ts';
import { databaseLimits } from '../database/limits.ts';
import { sql } from '../database/statements/sql.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { FollowedLog } from '../features/event-streaming/followed-log.ts';
import { retryWhileUnavailable } from '../features/event-streaming/retry-while-unavailable.ts';
import type { FeatureInstance, FeatureParts } from '../service/feature.ts';
import { platformRetentionMs } from '../work/idempotency-record.ts';

/** Reports incidents that happened while no process ran. Each has a harmless cause too, so the process continues. */
export function startChecks(parts: FeatureParts): FeatureInstance {
	const cancellation = new Cancellation();
	const checks: (() => Promise<void>)[] = [];
	return {
		implemented({ contract: { name: service }, needs, sharded }, { on = {} }) {
			// The record of an event is on the shard of its tenant.
			if (sharded !== undefined) return;
			for (const [need, handlers = {}] of Object.entries(on)) {
				const emitter = needs[need] as Contract;
				for (const { name, address: event } of emitter.events.values()) {
					if (name in handlers)
						checks.push(() => checkSubscriber(parts, { service, emitter, event }, cancellation));
				}
			}
		},
		async start() {
			await checkClock(parts);
			// An emitter may start later. Deliveries report its other failures.
			for (const check of checks) check().catch(() => {});
		},
		drain: async () =>
			cancellation.cancel(new FlotillaError('FLOTILLA_CANCELLED', 'The process stops.')),
	};
}

/** Warns if there are idempotency records, but none from the last days. */
async function checkClock({ units, host, telemetry, limits }: FeatureParts): Promise<void> {
	const [nowMs, longestMs] = [host.clock.wallMs(), platformRetentionMs(limits)];
	const fromMs = nowMs - databaseLimits.clockJumpMs - (longestMs - limits.idempotencyRetentionMs);
	const untilMs = nowMs + longestMs + 2 * databaseLimits.clockJumpMs;
	let lastMs = 0;
	for (const { database } of units.values()) {
		const newest = sql`select max(expires_at_ms) from flotilla_once`;
		// The marks of a server's history never expire.
		const both = sql`select (${newest} where scope <> 'history') as last, (${newest} where expires_at_ms < ${untilMs}) as near`;
		const { rows } = await database.snapshot((session) => session.query(both), 'read-committed');
		if (Number(rows[0]?.near) > fromMs) return;
		lastMs = Math.max(lastMs, Number(rows[0]?.last));
	}
	if (lastMs === 0) return;
	telemetry.log('warn', 'the clock is far from the time of the last work', {
		last_work: new Date(lastMs - limits.idempotencyRetentionMs).toISOString(),
		remedy:
			'If the clock is wrong, stop this process now: it runs delayed jobs, and soon deletes idempotency records and events, by that clock.',
	});
}

/** Asks the emitter for the last event of a type that it has delivered, which must have left its record. */
async function checkSubscriber(
	{ units, peers, host: { clock }, telemetry }: FeatureParts,
	{ service, emitter, event }: { service: string; emitter: Contract; event: string },
	cancellation: Cancellation,
): Promise<void> {
	const [unit, scope] = [units.get(service), `event ${lastingAddress(event)}`];
	const any = sql`select 1 as found from flotilla_once where scope = ${scope} limit 1`;
	const found = await unit?.database.snapshot((session) => session.query(any), 'read-committed');
	// The cursor of a new subscription begins behind events that it never got.
	if (!found?.rows.length) return;
	const log = new FollowedLog({ reader: service, emitter, peers, clock });
	const key = await retryWhileUnavailable({ clock, cancellation }, () => log.lastDelivered(event));
	if (key === undefined || (await unit?.find({ scope, key, untilSwept: true }))) return;
	telemetry.log('error', 'a subscriber lacks an event that it got before', {
		service,
		event,
		event_id: key,
		remedy:
			'Unless an operator has dropped that event, this database is an older copy, and nothing repeats its lost events and jobs. Restore all services to one moment.',
	});
}
