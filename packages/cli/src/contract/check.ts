import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type CheckResult, checkServer } from '@flotilla/gateway/check-server';
import { exitCodes, printRows, table, UsageError } from '@flotilla/server/cli';
import { findContracts } from '@flotilla/server/project';
import type { Service } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { printable } from 'flotilla/internal';

/** The arguments of `flotilla contract check`. */
export interface CheckArguments {
	readonly url?: string;
	readonly eventsUrl?: string;
	readonly listen?: string;
	readonly json?: boolean;
}

const KEPT_LINES = 40;

/** @returns The exit code. */
export async function check(
	name: string,
	path: string | undefined,
	{ json, ...given }: CheckArguments,
): Promise<number> {
	const service = externalServiceOf((await findContracts(path)).services, name);
	const settings = { ...given, token: process.env.SIDECAR_TOKEN };
	if (given.url === undefined && service.server?.command === undefined)
		throw new UsageError(`'${name}' has no \`command\`. Start its server, and pass --url.`);
	if (given.url !== undefined && settings.token === undefined)
		throw new UsageError(
			'--url needs the variable SIDECAR_TOKEN that the server was started with.',
		);
	const { issues } = (await service.settings?.['~standard'].validate(settings)) ?? {};
	if (issues !== undefined)
		throw new UsageError(issues.map(({ path, message }) => `${path}: ${message}.`).join(' '));
	await using data = await mkdtempDisposable(join(tmpdir(), 'flotilla-check-'));
	const lines: string[] = [];
	const log = (level: string, line: string, fields: object = {}): void => {
		if (level === 'warn') console.error(printable(`${line}: ${Object.values(fields).join(' ')}`));
		else if (lines.push(line) > KEPT_LINES) lines.shift();
	};
	const results = await Array.fromAsync(
		checkServer(service, { host: nodeHost(), settings, dataDirectory: data.path, log }),
	);
	printRows(results, json, () => table(results.map(rowOf)));
	if (results.every(({ outcome }) => outcome !== 'failed')) return exitCodes.ok;
	if (lines.length > 0) console.error(['The server wrote:', ...lines.map(printable)].join('\n'));
	return exitCodes.found;
}

function rowOf({ outcome, name, reason }: CheckResult): readonly string[] {
	return [outcome, reason === undefined ? name : `${name}: ${printable(reason)}`];
}

/** @throws {UsageError} */
export function externalServiceOf(services: readonly Service[], name: string): Service {
	const external = services.filter(({ server }) => server !== undefined);
	const found = external.find(({ contract }) => contract.name === name);
	if (found !== undefined) return found;
	const names = external.map(({ contract }) => contract.name).join(', ') || 'none';
	throw new UsageError(`There is no external service '${name}'. There are: ${names}.`);
}
