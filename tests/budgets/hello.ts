// Runs a hello world, then one with a table, then imports every entry point. Prints what each step has loaded.
import { mkdtempDisposable } from 'node:fs/promises';
import { registerHooks } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ServiceOptions } from 'flotilla';
import { z } from 'zod';

/** The URLs of modules. */
export interface Loaded {
	readonly hello: readonly string[];
	readonly withTable: readonly string[];
	/** Everything that each entry point imports, directly or not. */
	readonly entryPoints: Readonly<Record<string, readonly string[]>>;
}

const loaded = new Set<string>();
const imports = new Map<string, Set<string>>();
registerHooks({
	resolve(specifier, context, next) {
		const resolved = next(specifier, context);
		const { parentURL = '' } = context;
		imports.set(parentURL, (imports.get(parentURL) ?? new Set<string>()).add(resolved.url));
		return resolved;
	},
	load(url, context, next) {
		if (url.startsWith('file:')) loaded.add(url);
		return next(url, context);
	},
});

function importedBy(entryPoint: string): readonly string[] {
	const found = new Set([import.meta.resolve(entryPoint)]);
	for (const url of found) for (const next of imports.get(url) ?? []) found.add(next);
	return [...found];
}

async function greet(
	options: Pick<ServiceOptions<never>, 'migrations'>,
): Promise<readonly string[]> {
	const { app, contract, service } = await import('flotilla');
	const { run } = await import('flotilla/run');
	const Echo = contract('echo', { version: 1, queries: { say: { input: z.object({}) } } });
	const echo = service(Echo, options, () => ({ queries: { say() {} } }));
	await using data = await mkdtempDisposable(join(tmpdir(), 'flotilla-hello-'));
	await using fleet = await run(app('hello', [echo]), { dataDir: data.path });
	await fleet.client(Echo).say({});
	return [...loaded];
}

const hello = await greet({});
const withTable = await greet({
	migrations: [{ name: '0001', sql: 'create table a (id text primary key)' }],
});
const names = process.argv.slice(2);
for (const name of names) await import(name);
const entryPoints = Object.fromEntries(names.map((name) => [name, importedBy(name)]));
console.log(JSON.stringify({ hello, withTable, entryPoints } satisfies Loaded));
