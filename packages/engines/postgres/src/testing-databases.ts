import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { DatabaseUnderTest } from '@flotilla/conformance';
import { resolveLimits } from 'flotilla/internal';
import type { Limits } from 'flotilla/run';
import connect from 'postgres';
import { type PostgresLayout, type PostgresOptions, postgres } from './postgres-databases.ts';

const server = process.env.FLOTILLA_POSTGRES_URL ?? '';

export const freshName = (): string => `test-${randomUUID().slice(0, 8)}`;

export async function open(
	url: string,
	options: Omit<PostgresOptions, 'url'> & {
		readonly layout: PostgresLayout;
		readonly rerunShare?: number;
		readonly groupCommit?: boolean;
		readonly limits?: Partial<Limits>;
	},
): Promise<DatabaseUnderTest> {
	const name = freshName();
	const { rerunShare = 0, groupCommit = true, limits, ...own } = options;
	const databases = postgres({ url, ...own });
	const reopen = () =>
		databases.open(name, {
			directory: '',
			declaration: { groupCommit },
			rerunShare,
			limits: resolveLimits(limits),
		});
	const database = await reopen();
	return {
		database,
		reopen,
		openAnother: reopen,
		async close() {
			await database.close();
			// A pooler keeps its connections.
			if (options.listenUrl === undefined) await rejectLeaks(name);
			await drop(server, options.layout, name.replaceAll('-', '_'));
		},
	};
}

/** Waits until the server has noticed the closed connections. */
async function rejectLeaks(name: string): Promise<void> {
	const admin = connect(server, { max: 1, onnotice: () => {} });
	const isOurs = `flotilla ${name}`;
	for (let attempts = 1; ; attempts += 1) {
		const left = await admin`select 1 from pg_stat_activity where application_name = ${isOurs}`;
		if (left.length === 0) break;
		assert.ok(attempts < 200, `${left.length} connections are left after closing`);
		await new Promise((resolve) => setTimeout(resolve, 10));
	}
	await admin.end();
}

export async function drop(
	url: string,
	layout: PostgresLayout,
	physicalName: string,
): Promise<void> {
	const admin = connect(url, { max: 1, onnotice: () => {} });
	await admin.unsafe(
		layout === 'database'
			? `drop database "${physicalName}" with (force)`
			: `drop schema "${physicalName}" cascade`,
	);
	await admin.end();
}
