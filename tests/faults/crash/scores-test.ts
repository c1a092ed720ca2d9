import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface ScoresOptions {
	readonly dataDir: string;
	/** The commands of each writer. */
	readonly rounds: number;
	/** The version of the projections. */
	readonly version: number;
	/** Whether the process waits for the signal of the test instead of ending. On a busy machine, that may come late. */
	readonly mustBeKilled?: boolean;
	/** Absent for embedded databases. */
	readonly database?: { readonly url: string; readonly prefix: string } | undefined;
}

/**
 * Kills a process while it writes, projects and rebuilds, at each of these shares of its work. The last process has
 * another version of the projections. Each one checks the tables that it finds.
 */
export async function scoresTest(
	shares: readonly number[],
	database?: ScoresOptions['database'],
): Promise<void> {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'scores-kill-'));
	const options = { dataDir: join(directory.path, 'data'), rounds: 12, version: 1, database };
	for (const share of shares)
		assert.equal(await scoreUntil({ ...options, mustBeKilled: true }, share), 'SIGKILL');
	const last = [scoreUntil({ ...options, version: 2 }, Infinity)];
	// On a server, the old version runs beside the new one.
	if (database)
		last.push(scoreUntil({ ...options, dataDir: join(directory.path, 'old') }, Infinity));
	for (const code of await Promise.all(last)) assert.equal(code, 0);
}

/** @returns The exit code or the signal. */
async function scoreUntil(options: ScoresOptions, share: number): Promise<unknown> {
	const child = fork(new URL('./scores-process.ts', import.meta.url), [JSON.stringify(options)]);
	child.on('message', (done: number) => done >= share && child.kill('SIGKILL'));
	const [code, signal] = await once(child, 'exit');
	return code ?? signal;
}
