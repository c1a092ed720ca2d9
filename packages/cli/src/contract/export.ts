import { exitCodes, findProject, UsageError } from '@flotilla/server/cli';
import { findContracts, lockPath, readLock } from '@flotilla/server/project';
import { readSettings } from '@flotilla/server/settings';
import type { Contract } from 'flotilla';
import {
	asyncApiDocument,
	type DocumentOptions,
	jsonSchemaDocument,
	type OpenApiOptions,
	openApiDocument,
	readTextFile,
} from 'flotilla/internal';
import { firstDifference } from './first-difference.ts';
import { writeText } from './write-text.ts';

export type Format = 'openapi' | 'json-schema' | 'asyncapi' | 'proto';

/** The arguments of `flotilla contract export`. */
export interface ExportArguments {
	readonly out?: string;
	readonly check?: string;
	readonly contract?: string;
	readonly server?: string;
	readonly title?: string;
	readonly version?: string;
}

const documents: Readonly<Record<Exclude<Format, 'proto'>, (options: DocumentOptions) => unknown>> =
	{
		openapi: openApiDocument,
		'json-schema': jsonSchemaDocument,
		asyncapi: asyncApiDocument,
	};

/** The default version of a document, as in the gateway. */
const VERSION = '1.0.0';

/** @returns The exit code. */
export async function exportContracts(
	format: Format,
	path: string | undefined,
	{ out, check, contract, server, title, version }: ExportArguments,
): Promise<number> {
	const found = await findContracts(path);
	const service = server
		? (await import('./check.ts')).externalServiceOf(found.services, server)
		: undefined;
	const served = service?.server;
	const contracts = served ? [served.contract] : chosen(found.contracts, contract);
	if (format === 'proto') {
		const { exportedProto } = await import('./export-proto.ts');
		const text = exportedProto(contracts, readLock(lockPath(found.directory)));
		return check === undefined ? emit(text, out) : compare(check, text, String);
	}
	const info = { title: title ?? found.name, version: version ?? VERSION };
	const document =
		format === 'openapi' && service !== undefined
			? (await import('@flotilla/gateway/check-server')).serverDocument(service, info)
			: documents[format]({
					...info,
					contracts,
					...(format === 'openapi' && (await asServed(contracts, path))),
				});
	if (check !== undefined) return compare(check, document, JSON.parse);
	return emit(`${JSON.stringify(document, undefined, 2)}\n`, out);
}

function chosen(all: readonly Contract[], wanted: string | undefined): readonly Contract[] {
	const found = all.filter(({ name, version }) =>
		[undefined, name, `${name}@${version}`].includes(wanted),
	);
	if (found.length > 0) return found;
	throw new UsageError(
		`There is no contract '${wanted}'. There are: ${all.map(({ name }) => name).join(', ')}.`,
	);
}

/** @returns The exit code. */
async function emit(text: string, out: string | undefined): Promise<number> {
	if (out === undefined) await print(text);
	else writeText(out, text);
	return exitCodes.ok;
}

/** The contracts with the outputs and errors that the gateway of the project gives them. */
async function asServed(
	contracts: readonly Contract[],
	path: string | undefined,
): Promise<Pick<OpenApiOptions, 'contracts' | 'errorSchema'>> {
	const project = findProject(path);
	if (project.configFile === undefined) return { contracts };
	const { transforms = [], errors } = await readSettings(project, {});
	// A module may export only some contracts of the app.
	const own = transforms.filter(({ address }) =>
		contracts.some(({ name, version }) => address.startsWith(`${name}@${version}/`)),
	);
	if (own.length === 0 && errors === undefined) return { contracts };
	const { errorSchemaOf, transformedContracts } = await import('@flotilla/gateway');
	return { contracts: transformedContracts(contracts, own), errorSchema: errorSchemaOf(errors) };
}

/** Resolves when the text has been written to standard output. */
function print(text: string): Promise<void> {
	return new Promise((resolve) => process.stdout.write(text, () => resolve()));
}

/** Compares the values and ignores the formatting. @returns The exit code. */
function compare(path: string, document: unknown, parse: (text: string) => unknown): number {
	let kept: unknown;
	try {
		kept = parse(readTextFile(path));
	} catch (error) {
		console.error(`${path} is stale: it cannot be read (${(error as Error).message}).`);
		return exitCodes.found;
	}
	// Compares the document as it would be written.
	const pointer = firstDifference(kept, JSON.parse(JSON.stringify(document)));
	if (pointer === undefined) return exitCodes.ok;
	const place = pointer === '' ? 'as a whole' : `at ${pointer}`;
	console.error(`${path} is stale: it differs ${place}. Regenerate it with --out ${path}.`);
	return exitCodes.found;
}
