// Protocol Buffers cannot say that a field is required, has a pattern, or is a union. An exported file has all that in a comment.
import { hash } from 'node:crypto';
import type { Contract } from 'flotilla';
import {
	type ContractsLock,
	capitalized,
	definitionOf,
	type LockedContract,
	lockContracts,
	type Operation,
} from 'flotilla/internal';
import protobuf from 'protobufjs';
import {
	type ImportedApi,
	type ImportedContract,
	type ImportedOperation,
	schemasOf,
	withSchemas,
} from '../imported-api.ts';
import type { Reading } from '../reading.ts';
import { keysIn, type SchemaNode } from '../schemas/schema-node.ts';
import { SchemaReader } from '../schemas/schema-reader.ts';

const MARK = '// flotilla: ';

interface Rules extends ImportedContract {
	readonly $defs: Readonly<Record<string, unknown>>;
}

/** Appends the rules of the operations with `auth` to their `.proto` file. */
export function withRules(
	text: string,
	contract: Contract,
	lock: ContractsLock | undefined,
): string {
	const [locked] = Object.values(lockContracts([contract], lock).contracts) as [LockedContract];
	// The lock may share an object among several places, which get different numbers.
	const schemas = new Map<string, SchemaNode>(
		Object.entries(JSON.parse(JSON.stringify(locked.$defs).replaceAll('"oneOf":[', '"anyOf":['))),
	);
	for (const [name, schema] of schemas) declareNumbers(schema, name, locked);
	const operations = [...contract.operations.values()]
		.filter(({ auth }) => auth !== undefined)
		.map((one) => describe(contract, one, schemas));
	const { version, http, grpc } = contract.definition;
	const rules: Rules = {
		name: contract.name,
		settings: { version, ...(http && { http }), ...(grpc && { grpc }) },
		operations,
		$defs: Object.fromEntries(
			keysIn(operations.flatMap(schemasOf), schemas).map((key) => [key, schemas.get(key)]),
		),
	};
	const json = JSON.stringify(rules);
	return `${text}\n// For \`flotilla contract import\`: the rules that Protocol Buffers cannot express.\n${MARK}${digestOf(text, json)} ${json}\n`;
}

/** Reads the contract of an exported file; `undefined` for any other file, and for one whose declarations were changed. */
export function readRules(text: string, { notes, selection }: Reading): ImportedApi | undefined {
	const line = text.split(/\r?\n/).find((one) => one.startsWith(MARK));
	if (line === undefined) return undefined;
	const [, digest, json = ''] = /^(\S+) (.*)$/s.exec(line.slice(MARK.length)) ?? [];
	if (digest !== digestOf(text, json)) {
		notes.add('the comment `flotilla:`', 'Left out, because the file was changed after its export');
		return undefined;
	}
	const { $defs, ...contract } = JSON.parse(json) as Rules;
	const reader = new SchemaReader({ $defs }, { notes, isOwn: true });
	const service = capitalized(contract.name);
	const operations = contract.operations
		.filter(({ name }) =>
			selection.has(service, capitalized(name), `${service}.${capitalized(name)}`),
		)
		.map((one) => withSchemas(one, (schema, place) => reader.read(schema, place)));
	return { contracts: [{ ...contract, operations }], definitions: reader.definitions };
}

/** Layout and other comments do not count. */
function digestOf(text: string, rules: string): string {
	return hash(
		'sha256',
		JSON.stringify(protobuf.parse(text, { keepCase: true }).root) + rules,
	).slice(0, 16);
}

function describe(
	contract: Contract,
	operation: Operation,
	schemas: ReadonlyMap<string, SchemaNode>,
): ImportedOperation {
	const { name, kind, streaming, errors } = operation;
	const { description, http, grpc, auth, timeoutMs, secret, idempotent } = definitionOf(
		contract,
		operation,
	);
	const deduplicatedBy =
		kind === 'command' && !idempotent ? { header: 'Idempotency-Key' } : undefined;
	return {
		name,
		kind,
		input: schemas.get(`${name}.input`),
		output: schemas.get(`${name}.output`),
		isStreaming: streaming,
		errors: Object.fromEntries(
			[...errors].map(([code, { status }]) => [
				code,
				{ status, data: schemas.get(`${name}.errors.${code}`) ?? {} },
			]),
		),
		settings: {
			description,
			http,
			grpc,
			auth,
			timeoutMs: Number.isFinite(timeoutMs) ? timeoutMs : undefined,
			secret,
			idempotent,
			deduplicatedBy,
		},
	};
}

/** The importer has no lock, so fields that are not numbered in their order carry their numbers. */
function declareNumbers(node: SchemaNode, name: string, locked: LockedContract): void {
	for (const inner of [...(node.anyOf ?? []), node.items, node.additionalProperties]) {
		if (inner) declareNumbers(inner, name, locked);
	}
	const fields = Object.entries(node.properties ?? {});
	const numbered = locked.fields[name] ?? [];
	const isInOrder = fields.every(([field], index) => numbered[index] === field);
	for (const [field, schema] of fields) {
		if (!isInOrder && numbered.includes(field))
			Object.assign(schema, { 'x-protobuf-field': { number: numbered.indexOf(field) + 1 } });
		declareNumbers(schema, `${name}.${field}`, locked);
	}
}
