import { existsSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { UsageError } from '@flotilla/server/cli';
import { writeText } from '../write-text.ts';
import type { ImportedContract } from './imported-api.ts';
import { Notes } from './notes.ts';
import { readOpenApi } from './openapi/read-openapi.ts';
import { readProto } from './proto/read-proto.ts';
import { Selection } from './selection.ts';
import { moduleSource } from './source/module-source.ts';
import { usablePart } from './usable.ts';

/** The scope of an operation whose callers nobody has chosen. No verifier grants it by chance. */
const UNASSIGNED = 'unassigned';

/** The options of `flotilla contract import`. */
export interface ImportArguments {
	readonly out?: string;
	readonly force?: boolean;
	readonly name?: string;
	readonly only?: readonly string[];
	readonly auth?: string;
	readonly include?: readonly string[];
}

export interface ImportedModule {
	readonly source: string;
	readonly operations: number;
	readonly notes: readonly string[];
}

/** `flotilla contract import`. */
export async function importContracts(file: string, options: ImportArguments): Promise<void> {
	const { out, force } = options;
	if (out !== undefined && !force && existsSync(out)) {
		throw new UsageError(
			`${out} exists, and may have your changes. Nothing was written. Name another file, or add --force.`,
		);
	}
	const { source, operations, notes } = await importedModule(file, options);
	if (out === undefined) process.stdout.write(source);
	else writeText(out, source);
	const summary = `Imported ${operations} ${operations === 1 ? 'operation' : 'operations'}${out === undefined ? '' : ` into ${out}`}.`;
	console.error([...notes, summary].join('\n'));
}

/** @throws {UsageError} The file or an option is invalid, or no operation can be imported. */
export async function importedModule(
	file: string,
	options: ImportArguments,
): Promise<ImportedModule> {
	checkArguments(file, options);
	const notes = new Notes();
	const selection = new Selection(options.only);
	const read = /\.proto$/i.test(file)
		? readProto(file, options.include ?? [], { notes, selection })
		: await readOpenApi(file, options.include ?? [], { notes, selection });
	selection.checkUsed();
	const contracts = read.contracts
		.map((one) => usablePart(withArguments(one, options, notes), read.definitions, notes))
		.filter(({ operations }) => operations.length > 0);
	if (contracts.length === 0) {
		throw new UsageError(
			[`${file} has no operation that can be imported. Nothing was written.`, ...notes.lines].join(
				'\n',
			),
		);
	}
	if (options.name !== undefined && contracts.length > 1) {
		throw new UsageError(
			`${file} makes ${contracts.length} contracts, but --name names one. Choose one with --only.`,
		);
	}
	return {
		source: moduleSource({ ...read, contracts }, basename(file), notes.lines),
		operations: contracts.flatMap(({ operations }) => operations).length,
		notes: notes.lines,
	};
}

function checkArguments(file: string, { name = 'a', auth = 'public' }: ImportArguments): void {
	if (!statSync(file, { throwIfNoEntry: false })?.isFile()) {
		throw new UsageError(
			`There is no file ${file}.${URL.canParse(file) ? ' Download it first.' : ''}`,
		);
	}
	if (!/^[a-z][a-z0-9-]{0,39}$/.test(name))
		throw new UsageError('--name must be 1 to 40 of a-z, 0-9 and -, starting with a letter.');
	if (!/^[!#-[\]-~]{1,255}$/.test(auth))
		throw new UsageError('--auth must be public, or one scope such as orders:write.');
}

function withArguments(
	imported: ImportedContract,
	{ name = imported.name, auth }: ImportArguments,
	notes: Notes,
): ImportedContract {
	const namesSecurity = imported.operations.some(({ settings }) => settings.auth !== undefined);
	const operations = imported.operations.map((operation) => {
		const scope = operation.settings.auth ?? auth;
		if (scope === undefined) {
			notes.add(
				namesSecurity ? operation.name : name,
				`Operations for which the file names no security need the scope '${UNASSIGNED}'. To serve them, set \`auth\` or use --auth`,
			);
		}
		return { ...operation, settings: { ...operation.settings, auth: scope ?? UNASSIGNED } };
	});
	return { ...imported, name, operations };
}
