import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type CheckResult, checkServer, TrialOutbox } from '@flotilla/gateway/check-server';
import { exitCodes, findProject, printRows, table, UsageError } from '@flotilla/server/cli';
import { databasesOf, findContracts } from '@flotilla/server/project';
import { readSettings } from '@flotilla/server/settings';
import type { Service } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { printable } from 'flotilla/internal';

/** The arguments of `flotilla contract check`. */
export interface CheckArguments {
	readonly url?: string;
	readonly eventsUrl?: string;
	readonly listen?: string;
	readonly emit?: boolean;
	readonly json?: boolean;
}

const KEPT_LINES = 40;
/** With the exit codes that shells give them. */
const SIGNALS = Object.entries({ SIGHUP: 129, SIGINT: 130, SIGTERM: 143 });

/** @returns The exit code. */
export async function check(
	name: string,
	path: string | undefined,
	{ json, emit = false, ...given }: CheckArguments,
): Promise<number> {
	const found = await findContracts(path);
	const service = externalServiceOf(found.services, name);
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
	await using outbox = await outboxFor(service, { app: found.name, path, emit });
	for (const [signal, code] of outbox === undefined ? [] : SIGNALS)
		process.once(signal, () => outbox?.[Symbol.asyncDispose]().finally(() => process.exit(code)));
	await using data = await mkdtempDisposable(join(tmpdir(), 'flotilla-check-'));
	const lines: string[] = [];
	const log = (level: string, line: string, fields: object = {}): void => {
		if (level === 'warn') console.error(printable(`${line}: ${Object.values(fields).join(' ')}`));
		else if (lines.push(line) > KEPT_LINES) lines.shift();
	};
	const results = await Array.fromAsync(
		checkServer(service, { host: nodeHost(), settings, dataDirectory: data.path, outbox, log }),
	);
	printRows(results, json, () => table(results.map(rowOf)));
	if (results.every(({ outcome }) => outcome !== 'failed')) return exitCodes.ok;
	if (lines.length > 0) console.error(['The server wrote:', ...lines.map(printable)].join('\n'));
	return exitCodes.found;
}

/** @throws {UsageError} The examples could become events of an app. */
async function outboxFor(
	service: Service,
	{
		app,
		path,
		emit,
	}: { readonly app: string; readonly path?: string | undefined; readonly emit: boolean },
): Promise<TrialOutbox | undefined> {
	if (!TrialOutbox.isNeededBy(service)) return undefined;
	const databases = await databasesOf({ name: app }, await readSettings(findProject(path), {}));
	const isServer = databases !== undefined && 'open' in databases;
	const outbox = isServer ? await TrialOutbox.create(service, databases) : undefined;
	if (outbox !== undefined || emit) return outbox;
	const { name } = service.contract;
	const problem = isServer
		? `The app has run on the database of '${name}', so its subscribers would get the examples as real events.`
		: `'${name}' has an outbox, and no PostgreSQL server is configured.`;
	throw new UsageError(
		`${problem} Nothing was sent. Give the service an empty database with 'databases' or FLOTILLA_DATABASE, and its server the same one. Or pass --emit to accept real events.`,
	);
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
