import {
	type ImportedApi,
	type ImportedContract,
	type ImportedOperation,
	schemasOf,
} from '../imported-api.ts';
import { Names, pascalCase } from '../names.ts';
import { nodesIn } from '../schemas/schema-node.ts';
import { checkFunctions } from './check-source.ts';
import { Declarations } from './declarations.ts';
import { keySource, listSource, literal, memberSources, wrappedLines } from './layout.ts';

/** The TypeScript module that exports the contracts and their named schemas. */
export function moduleSource(
	{ contracts, definitions }: ImportedApi,
	file: string,
	notes: readonly string[],
): string {
	const names = new Names();
	// The newest version of a contract gets the plain name.
	const newestFirst = contracts.toSorted(
		(left, right) => right.settings.version - left.settings.version,
	);
	const identifiers = new Map(
		newestFirst.map((one) => [
			one,
			names.take(pascalCase(one.name), pascalCase(`${one.name} V${one.settings.version}`)),
		]),
	);
	const operations = contracts.flatMap((one) => one.operations);
	const declarations = new Declarations(definitions, operations.flatMap(schemasOf), names);
	const exported = contracts.map(
		(one) => `export const ${identifiers.get(one)} = ${contractSource(one, declarations)};`,
	);
	const body = [
		...declarations.sources,
		...exported,
		...checkFunctions(nodesIn(operations.flatMap(schemasOf), definitions)),
	].join('\n\n');
	const comment = [
		...wrappedLines(`Imported from ${file}. This module is yours to edit.`),
		...notes,
	];
	return `${[...comment.map((line) => `// ${line}`), '', ...importsOf(operations, body)].join('\n')}\n\n${body}\n`;
}

function importsOf(operations: readonly ImportedOperation[], body: string): readonly string[] {
	const hasErrors = operations.some(
		({ errors }) => errors !== 'statuses' && Object.keys(errors).length > 0,
	);
	const hasStreams = operations.some(({ isStreaming }) => isStreaming);
	return [
		`import { ${['contract', hasErrors && 'error', /[\s(]largeSchema\(/.test(body) && 'largeSchema', hasStreams && 'stream'].filter(Boolean).join(', ')} } from 'flotilla';`,
		...(/[\s([]proto\.[a-z]/.test(body) ? ["import * as proto from 'flotilla/protobuf';"] : []),
		...(/[\s([]z\.[a-zZ]/.test(body) ? ["import { z } from 'zod';"] : []),
	];
}

function contractSource(
	{ name, settings, operations }: ImportedContract,
	declarations: Declarations,
): string {
	const groups = Object.entries({ queries: 'query', commands: 'command' }).flatMap(
		([group, kind]) => {
			const members = operations
				.filter((one) => one.kind === kind)
				.map((one) => `${keySource(one.name)}: ${operationSource(one, declarations)}`);
			return members.length === 0 ? [] : `${group}: ${listSource('{}', members)}`;
		},
	);
	return `contract(${literal(name)}, ${listSource('{}', [...memberSources(settings), ...groups])})`;
}

function operationSource(
	{ settings, input, output, isStreaming, errors }: ImportedOperation,
	declarations: Declarations,
): string {
	const members = memberSources(settings);
	if (input !== undefined) members.push(`input: ${declarations.wholeOf(input)}`);
	if (output !== undefined) {
		const schema = declarations.wholeOf(output);
		members.push(`output: ${isStreaming ? `stream(${schema})` : schema}`);
	}
	if (errors === 'statuses') return listSource('{}', [...members, 'errors: proto.errors']);
	const declared = Object.entries(errors).map(
		([code, { status, data }]) =>
			`${keySource(code)}: error(${declarations.wholeOf(data)}, ${literal({ status })})`,
	);
	return listSource(
		'{}',
		declared.length === 0 ? members : [...members, `errors: ${listSource('{}', declared)}`],
	);
}
