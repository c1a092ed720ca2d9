import { setTimeout as sleep } from 'node:timers/promises';
import { backupLimits } from '../limits.ts';
import { fail } from '../options.ts';
import { literal } from '../tables.ts';
import type { Run } from './session.ts';

/** A separate session of a database, and the tables that it locks. `target` is the name in a statement. */
export interface Gate {
	readonly run: Run;
	tables: { readonly service: string; readonly target: string }[];
}

const LOCK_WAIT_MS = 50;
/** Now and then an attempt outwaits `deadlock_timeout`, after which autovacuum gives way. */
const LONG_LOCK_WAIT_MS = 1_200;
const LONG_EVERY = 25;

/**
 * Runs `work` while no transaction with a write is open or prepared in any of the databases. PostgreSQL cannot share a snapshot
 * among databases, but snapshots that begin within `work` show one moment.
 *
 * A transaction that holds one table may wait for another that is locked already. The attempt then gives up, and the next one
 * begins with that database and table. So the order approaches that of the app.
 *
 * @returns The longest time for which writes were held back, in milliseconds.
 */
export async function withoutWrites(
	given: readonly Gate[],
	work: () => Promise<unknown>,
	signal: AbortSignal | undefined,
): Promise<number> {
	const untilMs = performance.now() + backupLimits.momentWaitMs;
	let gates = given;
	let longestMs = 0;
	for (let attempts = 1; ; attempts++) {
		const startMs = performance.now();
		await Promise.all(gates.map(({ run }) => run('begin')));
		const busy = await firstBusy(
			gates,
			attempts % LONG_EVERY === 0 ? LONG_LOCK_WAIT_MS : LOCK_WAIT_MS,
		);
		if (busy === undefined) await work();
		await Promise.all(gates.map(({ run }) => run('rollback')));
		const lockedMs = performance.now() - startMs;
		longestMs = Math.max(longestMs, lockedMs);
		if (busy === undefined) return Math.ceil(longestMs);
		if (performance.now() > untilMs) {
			fail(
				`A transaction keeps ${busy.table.target} of '${busy.table.service}' locked, so the databases had no common moment. See pg_stat_activity and \`flotilla transactions\`.`,
			);
		}
		gates = [...new Set([busy.gate, ...gates])];
		busy.gate.tables = [...new Set([busy.table, ...busy.gate.tables])];
		// The app keeps most of the time.
		await sleep(lockedMs * (1 + 2 * Math.random()), undefined, { signal });
	}
}

async function firstBusy(gates: readonly Gate[], waitMs: number) {
	for (const gate of gates) {
		const targets = gate.tables.map(({ target }) => target);
		await gate.run(`do ${literal(lockScript(targets, waitMs))}`);
		const [found] = await gate.run("select current_setting('flotilla.busy_table', true) as name");
		const table = gate.tables.find(({ target }) => target === found?.name);
		if (table !== undefined) return { gate, table };
	}
	return undefined;
}

/** An error would close the session, so the script reports a busy table in a setting. */
function lockScript(tables: readonly string[], waitMs: number): string {
	return `
		declare target text;
		begin
			set local lock_timeout = ${waitMs};
			foreach target in array array[${tables.map(literal)}] loop
				if to_regclass(target) is not null then execute 'lock table only ' || target || ' in share mode'; end if;
			end loop;
		exception when lock_not_available or deadlock_detected then
			perform set_config('flotilla.busy_table', target, true);
		end`;
}
