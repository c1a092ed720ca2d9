import { join } from 'node:path';
import { type App, type Contract, FlotillaError } from 'flotilla';
import { addFields, type ContractsLock, readTextFile } from 'flotilla/internal';
import type { Settings } from '../config/config.ts';
import { shownPath } from '../terminal/shown-path.ts';
import { UsageError } from '../usage-error.ts';
import { contractsIn } from './app-module.ts';

const LOCK_FILE = 'contracts.lock.json';

/** The number of fields that a message names. */
const FIELDS_NAMED = 3;

export function lockPath(directory: string): string {
	return join(directory, LOCK_FILE);
}

/**
 * Reads the lock of a project.
 *
 * @returns `undefined` when there is none.
 * @throws {UsageError} It is no lock, or two branches were merged wrongly.
 */
export function readLock(path: string): ContractsLock | undefined {
	let text: string;
	try {
		text = readTextFile(path);
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
		throw new UsageError(`${shownPath(path)} cannot be read: ${(error as Error).message}`);
	}
	return parseLock(text, shownPath(path));
}

/** @param name The name of the text in messages. */
export function parseLock(text: string, name: string): ContractsLock {
	const reject = (reason: string): never => {
		throw new UsageError(`${name} is no usable lock of contracts: ${reason}.`);
	};
	let lock: ContractsLock;
	try {
		lock = JSON.parse(text);
	} catch (error) {
		return reject((error as Error).message);
	}
	if (lock?.lock !== 1)
		reject('its member `lock` is not 1, the only format that this version knows');
	for (const [contract, { fields }] of Object.entries(lock.contracts ?? {})) {
		for (const [object, numbered] of Object.entries(fields ?? {})) {
			const names = numbered.filter((field) => field !== null);
			const twice = names.find((field, index) => names.indexOf(field) !== index);
			if (twice === undefined) continue;
			reject(
				`${contract} ${object} has the field '${twice}' twice. Remove the one that came later from the list`,
			);
		}
	}
	return lock;
}

/**
 * Rejects an app with fields that its lock does not number: clients of the next release would know them by other
 * numbers. An app needs a lock only to serve gRPC, and not for contracts from `.proto` files, which have their numbers.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`
 */
export function requireLocked(
	app: App,
	{ projectDir, grpc }: Pick<Settings, 'projectDir' | 'grpc'>,
): void {
	const path = lockPath(projectDir);
	const lock = readLock(path);
	if (lock === undefined) {
		if (grpc !== true || !contractsIn(app).some(needsNumbers)) return;
		throw new FlotillaError(
			'FLOTILLA_CONFIGURATION',
			`The app serves gRPC, but there is no ${shownPath(path)}, so a new field would change the numbers of others. Run \`flotilla contract lock\`, and deploy the file with the code.`,
		);
	}
	const { added } = addFields(lock, contractsIn(app));
	if (added.length === 0) return;
	const named = added.slice(0, FIELDS_NAMED).join(', ');
	const others = added.length > FIELDS_NAMED ? ` and ${added.length - FIELDS_NAMED} more` : '';
	throw new FlotillaError(
		'FLOTILLA_CONFIGURATION',
		`${shownPath(path)} lacks ${named}${others}. Run \`flotilla contract lock\`, and deploy the file with the code.`,
	);
}

function needsNumbers({ definition, operations }: Contract): boolean {
	return (
		definition.grpc === undefined && operations.values().some(({ auth }) => auth !== undefined)
	);
}
