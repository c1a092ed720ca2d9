import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { file } from '../../client/file-schemas.ts';
import { contract } from '../contract.ts';
import { type ContractDefinition, error, stream } from '../definition.ts';
import { compareLocks } from './changes.ts';
import { lockContracts } from './lock.ts';

const text = z.string();
const object = (fields: z.ZodRawShape): z.ZodObject => z.object(fields);
const named = (id: string, fields: z.ZodRawShape): z.ZodObject => z.object(fields).meta({ id });
const Id = object({ id: text });

/** Operations that others reach by every protocol. */
const reached = { output: Id, http: 'GET /things', auth: 'user' } as const;
const operation = (changed: object, others: object = {}): ContractDefinition => ({
	version: 1,
	queries: { get: { ...reached, ...changed }, ...others },
});
const action = (changed: object): ContractDefinition => ({
	version: 1,
	commands: { put: { ...reached, http: 'POST /things', ...changed } },
});
const query = (input: z.ZodType, output: z.ZodType = Id) => operation({ input, output });
const command = (output: z.ZodType) => action({ input: Id, output });
const field = (a: z.ZodType) => query(object({ a }));
const respond = (a: z.ZodType) => query(Id, object({ a }));
const event = (data: z.ZodType, more: object = {}): ContractDefinition => ({
	version: 1,
	events: { announced: { data, key: 'id', ...more } },
});

const job = (input: z.ZodType, more: object = {}): ContractDefinition => ({
	version: 1,
	commands: { put: { input, ...more } },
});
const signal = (decided: object): ContractDefinition => ({ version: 1, signals: { decided } });
const streamed = (pieces?: z.ZodType) => job(Id, pieces && { pieces });
const upload = (maxBytes: number, ...types: string[]) =>
	job(object({ a: file({ maxBytes, ...(types.length > 0 && { types }) }) }));
const Noted = Id.extend({ note: text.optional() });
const Memo = Id.extend({ memo: text.optional() });
const times = (factor: number) => (old: { n: number }) => ({ n: old.n * factor });
const first = (old: object) => ({ ...old, a: 1 });
const second = (old: object) => ({ ...old, a: 2 });

const card = object({ kind: z.literal('card'), number: text });
const cash = object({ kind: z.literal('cash') });
const bank = object({ kind: z.literal('bank'), iban: text });
const oneOf = (...kinds: readonly z.ZodObject[]) => z.discriminatedUnion('kind', kinds as never);

/** A change, the contract before and after it, and each expected finding; `all` are the callers by every protocol. */
type Row = readonly [string, ContractDefinition, ContractDefinition, ...(readonly string[])];

// biome-ignore format: a table
const table: readonly Row[] = [
	['input: a description', field(text), field(text.describe('x'))],
	['input: an optional field is new', field(text), query(object({ a: text, b: text.optional() })), 'compatible get.input.b: is new, optional'],
	['input: a required field is new', field(text), query(object({ a: text, b: text })), 'breaking get.input.b: is new, required (all)'],
	['input: a field with a default is new', field(text), query(object({ a: text, b: text.default('x') })), 'compatible get.input.b: is new, optional'],
	['input: an optional field is gone', query(object({ a: text, b: text.optional() })), field(text), 'breaking get.input.b: is gone (all)'],
	['input: a field is renamed', query(object({ a: text })), query(object({ b: text })), 'breaking get.input.a: is gone (all)', 'breaking get.input.b: is new, required (all)'],
	['input: a field becomes optional', field(text), field(text.optional()), 'compatible get.input.a: is optional now'],
	['input: a field becomes required', field(text.optional()), field(text), 'breaking get.input.a: is required now (all)'],
	['input: null is allowed', field(text), field(text.nullable()), 'compatible get.input.a: also allows null'],
	['input: null is not allowed any more', field(text.nullable()), field(text), 'breaking get.input.a: no longer allows null (all)'],
	['input: a string becomes a whole number', field(text), field(z.int()), 'breaking get.input.a: string → integer (all)'],
	['input: a whole number becomes any number', field(z.int()), field(z.number()), 'breaking get.input.a: GraphQL type SafeInt → Float (GraphQL)', 'breaking get.input.a: gRPC type int → double (gRPC)', 'compatible get.input.a: integer → number'],
	['input: a number becomes a whole one', field(z.number()), field(z.int()), 'breaking get.input.a: number → integer (all)'],
	['input: a whole number may be large', field(z.int32()), field(z.int()), 'breaking get.input.a: GraphQL type Int → SafeInt (GraphQL)', 'compatible get.input.a: minimum -2147483648 → none', 'compatible get.input.a: maximum 2147483647 → none'],
	['input: a larger maximum', field(z.int().max(5)), field(z.int().max(9)), 'compatible get.input.a: maximum 5 → 9'],
	['input: a smaller maximum', field(z.int().max(9)), field(z.int().max(5)), 'breaking get.input.a: maximum 9 → 5 (all)'],
	['input: the same bound in other words', field(z.int().gt(0)), field(z.int().min(1))],
	['input: the bound itself is allowed', field(z.number().gt(0)), field(z.number().gte(0)), 'compatible get.input.a: minimum beyond 0 → 0'],
	['input: a minimum length', field(text), field(text.min(1)), 'breaking get.input.a: minLength none → 1 (all)'],
	['input: smaller steps', field(z.number().multipleOf(10)), field(z.number().multipleOf(5)), 'compatible get.input.a: multipleOf 10 → 5'],
	['input: larger steps', field(z.number().multipleOf(5)), field(z.number().multipleOf(10)), 'breaking get.input.a: multipleOf 5 → 10 (all)'],
	['input: no pattern any more', field(text.regex(/^a/)), field(text), 'compatible get.input.a: format ^a → none'],
	['input: a pattern is new', field(text), field(text.regex(/^a/)), 'breaking get.input.a: format none → ^a (all)'],
	['input: another pattern', field(text.regex(/^a/)), field(text.regex(/^b/)), 'undecidable get.input.a: format ^a → ^b (all)'],
	['input: an address becomes any text', field(z.email()), field(text), 'compatible get.input.a: format email → none'],
	['input: another format', field(z.email()), field(z.uuid()), 'undecidable get.input.a: format email → uuid (all)'],
	['input: another value of an enum', field(z.enum(['a', 'b'])), field(z.enum(['a', 'b', 'c'])), 'compatible get.input.a: also allows "c"'],
	['input: one value less', field(z.enum(['a', 'b'])), field(z.enum(['a'])), 'breaking get.input.a: no longer allows "b" (all)'],
	['input: one value replaced', field(z.enum(['a', 'b'])), field(z.enum(['a', 'c'])), 'breaking get.input.a: "b" → "c" (all)'],
	['input: an enum becomes any text', field(z.enum(['a', 'b'])), field(text), 'compatible get.input.a: "a" | "b" → string'],
	['input: a string becomes an enum', field(text), field(z.enum(['a', 'b'])), 'breaking get.input.a: string → "a" | "b" (all)'],
	['input: an enum in other words', field(z.enum(['a', 'b'])), field(z.union([z.literal('b'), z.literal('a')]))],
	['input: shorter items', field(z.array(text)), field(z.array(text.max(3))), 'breaking get.input.a[]: maxLength none → 3 (all)'],
	['input: more items', field(z.array(text).max(3)), field(z.array(text).max(5)), 'compatible get.input.a: maxItems 3 → 5'],
	['input: one becomes many', field(text), field(z.array(text)), 'breaking get.input.a: string → array (all)'],
	['input: a field of an item becomes required', field(z.array(object({ b: text.optional() }))), field(z.array(object({ b: text }))), 'breaking get.input.a[].b: is required now (all)'],
	['input: an object becomes strict', field(object({ b: text })), field(z.strictObject({ b: text })), 'undecidable get.input.a.*: unknown fields are now rejected (services)'],
	['input: other values of a record', field(z.record(text, z.int())), field(z.record(text, z.number())), 'breaking get.input.a.*: GraphQL type SafeInt → Float (GraphQL)', 'breaking get.input.a.*: gRPC type int → double (gRPC)', 'compatible get.input.a.*: integer → number'],
	['input: fewer keys of a record', field(z.record(text, z.int())), field(z.partialRecord(z.enum(['a']), z.int())), 'breaking get.input.a.* (names): string → "a" (all)'],
	['input: a record becomes an object', field(z.record(text, text)), field(object({ a: text.optional() })), 'breaking get.input.a: GraphQL type JSON → object (GraphQL)', 'breaking get.input.a: gRPC type map → message (gRPC)', 'breaking get.input.a.*: further fields are not allowed (all)', 'compatible get.input.a.a: is new, optional'],
	['input: an object becomes a record', field(object({ a: text })), field(z.record(text, text)), 'breaking get.input.a: GraphQL type object → JSON (GraphQL)', 'breaking get.input.a: gRPC type message → map (gRPC)', 'compatible get.input.a.*: further fields are allowed', 'compatible get.input.a.a: is gone'],
	['input: another alternative', field(oneOf(card, cash)), field(oneOf(card, cash, bank)), 'compatible get.input.a: also allows kind "bank"'],
	['input: one alternative less', field(oneOf(card, cash, bank)), field(oneOf(card, cash)), 'breaking get.input.a: no longer allows kind "bank" (all)'],
	['input: a field inside of an alternative', field(oneOf(card, cash)), field(oneOf(cash, card.extend({ name: text }))), 'breaking get.input.a.name: is new, required (all)'],
	['input: an object becomes one of two', field(card), field(oneOf(card, cash)), 'breaking get.input.a: GraphQL type object → JSON (GraphQL)', 'breaking get.input.a: gRPC type message → Value (gRPC)', 'compatible get.input.a: also allows kind "cash"'],
	['input: a string or a number', field(text), field(z.union([text, z.int()])), 'breaking get.input.a: GraphQL type String → JSON (GraphQL)', 'breaking get.input.a: gRPC type string → Value (gRPC)', 'compatible get.input.a: also allows integer'],
	['input: a string becomes anything', field(text), field(z.unknown()), 'breaking get.input.a: GraphQL type String → JSON (GraphQL)', 'breaking get.input.a: gRPC type string → Value (gRPC)', 'compatible get.input.a: string → anything'],
	['input: anything becomes a string', field(z.unknown()), field(text), 'breaking get.input.a: anything → string (all)'],
	['input: a longer tuple', field(z.tuple([text])), field(z.tuple([text, text])), 'breaking get.input.a: minItems 1 → 2 (all)', 'undecidable get.input.a: prefixItems of 1 → 2 (all)', 'compatible get.input.a: maxItems 1 → 2'],
	['input: another default', field(text.default('a')), field(text.default('b')), 'compatible get.input.a: default "a" → "b"'],
	['input: an input where there was none', operation({}), operation({ input: object({ a: text.optional() }) }), 'breaking get.input: is new (services)', 'compatible get.input.a: is new, optional'],
	['input: no input any more', operation({ input: object({ a: text.optional() }) }), operation({}), 'breaking get.input.a: is gone (all)'],

	['result: a field is new', respond(text), query(Id, object({ a: text, b: text })), 'compatible get.output.b: is new, required'],
	['result: a field is gone', query(Id, object({ a: text, b: text })), respond(text), 'breaking get.output.b: is gone (all)'],
	['result: an optional field is gone', query(Id, object({ a: text, b: text.optional() })), respond(text), 'breaking get.output.b: is gone (GraphQL)'],
	['result: a field may be absent', respond(text), respond(text.optional()), 'breaking get.output.a: is optional now (all)'],
	['result: a field is always there', respond(text.optional()), respond(text), 'compatible get.output.a: is required now'],
	['result: a field may be null', respond(text), respond(text.nullable()), 'breaking get.output.a: also allows null (all)'],
	['result: another value of an enum', respond(z.enum(['a'])), respond(z.enum(['a', 'b'])), 'breaking get.output.a: also allows "b" (all)'],
	['result: one value less', respond(z.enum(['a', 'b'])), respond(z.enum(['a'])), 'compatible get.output.a: no longer allows "b"'],
	['result: a whole number becomes any number', respond(z.int()), respond(z.number()), 'breaking get.output.a: integer → number (all)'],
	['result: a number becomes a whole one', respond(z.number()), respond(z.int()), 'breaking get.output.a: gRPC type double → int (gRPC)', 'compatible get.output.a: number → integer'],
	['result: a larger maximum', respond(z.int().max(5)), respond(z.int().max(9)), 'breaking get.output.a: maximum 5 → 9 (all)'],
	['result: a new field for strict readers', query(Id, z.strictObject({ a: text })), query(Id, object({ a: text, b: text })), 'breaking get.output.b: is new, required (all)'],
	['result: only one alternative is left', respond(oneOf(card, cash)), respond(card), 'breaking get.output.a: GraphQL type JSON → object (GraphQL)', 'breaking get.output.a: gRPC type Value → message (gRPC)', 'compatible get.output.a: no longer allows kind "cash"'],
	['result: no result any more', operation({}), operation({ output: undefined }), 'breaking get: status 200 → 204 (REST)', 'breaking get.output: is gone (all)'],
	['result: a result where there was none', operation({ output: undefined }), operation({}), 'breaking get: status 204 → 200 (REST)', 'breaking get.output: is new (GraphQL)'],

	['recorded result: a field is new', command(object({ a: text })), command(object({ a: text, b: text })), 'undecidable put.output.b: is new, required (recorded results)'],
	['recorded result: one value less', command(object({ a: z.enum(['a', 'b']) })), command(object({ a: z.enum(['a']) })), 'breaking put.output.a: no longer allows "b" (recorded results)'],
	['recorded result: a number becomes a whole one', command(object({ a: z.number() })), command(object({ a: z.int() })), 'breaking put.output.a: number → integer (recorded results)', 'breaking put.output.a: gRPC type double → int (gRPC)'],

	['event: a field is new', event(Id), event(object({ id: text, b: text })), 'breaking announced.data.b: is new, required (stored events)'],
	['event: an optional field is new', event(Id), event(object({ id: text, b: text.optional() })), 'compatible announced.data.b: is new, optional'],
	['event: a field is renamed', event(object({ id: text, b: text })), event(object({ id: text, c: text })), 'breaking announced.data.b: is gone (subscribers, stored events)', 'breaking announced.data.c: is new, required (stored events)'],
	['event: a field is renamed, with a conversion', event(object({ id: text, b: text })), event(object({ id: text, c: text }), { from: (old: object) => old }), 'undecidable announced.data.b: is gone (subscribers, stored events)', 'undecidable announced.data.c: is new, required (stored events)', 'compatible announced: schema version 1 → 2'],
	['event: an optional field is renamed', event(Noted), event(Memo), 'breaking announced.data.note: is gone (stored events)', 'compatible announced.data.memo: is new, optional'],
	['event: an old upcaster covers no new change', event(Noted, { from: first }), event(Memo, { from: first }), 'breaking announced.data.note: is gone (stored events)', 'compatible announced.data.memo: is new, optional'],
	['event: another default', event(Id.extend({ a: text.default('a') })), event(Id.extend({ a: text.default('b') })), 'breaking announced.data.a: default "a" → "b" (stored events)'],
	['event: a default is removed', event(Id.extend({ a: text.default('a') })), event(Id.extend({ a: text.optional() })), 'breaking announced.data.a: default "a" → none (stored events)'],
	['event: an optional field gets a default', event(Id.extend({ a: text.optional() })), event(Id.extend({ a: text.default('a') })), 'breaking announced.data.a: default none → "a" (stored events)'],
	['event: an upcaster of the same helper is added', event(Id, { from: times(2) }), event(Id, { from: [times(3), times(2)] }), 'undecidable announced: a new upcaster has the text of an old one, so check that it comes last (stored events)', 'compatible announced: schema version 2 → 3'],
	['event: parentheses of an upcaster move', event(Id, { from: ({ n }: { n: number }) => ({ n: (n + 1) * 2 }) }), event(Id, { from: ({ n }: { n: number }) => ({ n: n + 1 * 2 }) }), 'undecidable announced: upcaster 1 was edited (stored events)'],
	['event: unversioned rows get another version', event(Id, { from: first, unversioned: 1 }), event(Id, { from: first, unversioned: 2 }), 'undecidable announced: unversioned 1 → 2 (stored events)'],
	['event: an upcaster for every instance', event(Id, { reach: 'every instance' }), event(Id, { reach: 'every instance', from: first }), 'undecidable announced: is lost for subscribers that are not updated yet (subscribers)', 'compatible announced: schema version 1 → 2'],
	['event: an upcaster is appended', event(Id, { from: first }), event(Id, { from: [first, second] }), 'compatible announced: schema version 2 → 3'],
	['event: an upcaster is prepended', event(Id, { from: first }), event(Id, { from: [second, first] }), 'breaking announced: upcaster 1 was moved (stored events)', 'compatible announced: schema version 2 → 3'],
	['event: an upcaster is removed', event(Id, { from: first }), event(Id), 'breaking announced: schema version 2 → 1 (stored events)'],
	['event: an upcaster is edited', event(Id, { from: first }), event(Id, { from: second }), 'undecidable announced: upcaster 1 was edited (stored events)'],
	['job: an optional field is renamed', job(Noted), job(Memo), 'breaking put.input.note: is gone (services)', 'compatible put.input.memo: is new, optional'],
	['job: an optional field is renamed, with an upcaster', job(Noted), job(Memo, { from: first }), 'undecidable put.input.note: is gone (services)', 'compatible put: schema version 1 → 2', 'compatible put.input.memo: is new, optional'],
	['job: an upcaster is removed', job(Id, { from: first }), job(Id), 'breaking put: schema version 2 → 1 (services)'],
	['job: an upcaster does not help clients of the gateway', action({ input: Id }), action({ input: Id, from: first }), 'undecidable put.input: is not upcast at the gateway (REST, GraphQL, gRPC)', 'compatible put: schema version 1 → 2'],
	['event: a field is gone', event(object({ id: text, b: text })), event(Id), 'breaking announced.data.b: is gone (subscribers, stored events)'],
	['event: one value less', event(object({ id: text, b: z.enum(['a', 'b']) })), event(object({ id: text, b: z.enum(['a']) })), 'breaking announced.data.b: no longer allows "b" (stored events)'],
	['event: another ordering key', event(object({ id: text, b: text })), event(object({ id: text, b: text }), { key:'b' }), 'breaking announced: key id → b (subscribers)'],
	['event: an event is gone', event(Id), { version: 1 }, 'breaking announced: is gone (subscribers, stored events)'],
	['event: an event is new', { version: 1 }, event(Id), 'compatible announced: is new'],

	['operation: an operation is new', operation({}), operation({}, { more: { output: Id }}), 'compatible more: is new'],
	['operation: an operation is gone', operation({}, { more: { output: Id }}), operation({}), 'breaking more: is gone (services)'],
	['operation: a stream instead of one result', operation({}), operation({ output: stream(Id) }), 'breaking get: one result → a stream (all)'],
	['operation: a query becomes a command', { version: 1, queries: { x: { output: Id }}}, { version: 1, commands: { x: { output: Id }}}, 'breaking x: query → command (services)'],
	['operation: everybody may call', operation({}), operation({ auth:'public' }), 'compatible get: auth user → public'],
	['operation: only some may call', operation({ auth:'public' }), operation({ auth:'user' }), 'breaking get: auth public → user (REST, GraphQL, gRPC)'],
	['operation: another scope', operation({}), operation({ auth:'staff' }), 'undecidable get: auth user → staff (REST, GraphQL, gRPC)'],
	['operation: only services may call', operation({}), operation({ auth: undefined, http: undefined }), 'breaking get: auth user → none (REST, GraphQL, gRPC)', 'breaking get: route GET /v1/things → none (REST)'],
	['operation: the gateway offers it', operation({ auth: undefined, http: undefined }), operation({}), 'compatible get: auth none → user', 'compatible get: route none → GET /v1/things'],
	['operation: another route', operation({}), operation({ http:'GET /others' }), 'breaking get: route GET /v1/things → GET /v1/others (REST)'],
	['operation: no route any more', operation({}), operation({ http: undefined }), 'breaking get: route GET /v1/things → none (REST)'],
	['operation: another status', operation({}), operation({ http: { route:'GET /things', status: 203 }}), 'breaking get: status 200 → 203 (REST)'],
	['operation: an error is new', operation({}), operation({ errors: { notFound: Id }}), 'breaking get.errors.notFound: is new (services)'],
	['operation: an error is gone', operation({ errors: { notFound: Id }}), operation({}), 'compatible get.errors.notFound: is gone'],
	['operation: another status of an error', operation({ errors: { taken: Id }}), operation({ errors: { taken: error(Id, { status: 410 }) }}), 'breaking get.errors.taken: status 409 → 410 (REST, GraphQL, gRPC)'],
	['operation: other data of an error', operation({ errors: { taken: Id }}), operation({ errors: { taken: object({ id: z.int() }) }}), 'breaking get.errors.taken.id: string → integer (all)'],
	['operation: results are not recorded any more', action({}), action({ idempotent: true })],

	['type: a type has another name', respond(named('A',{ b: text })), respond(named('B',{ b: text })), 'breaking get.output.a: type name A → B (GraphQL)'],
	['type: a type gets a name', respond(object({ b: text })), respond(named('B',{ b: text })), 'breaking get.output.a: type name none → B (GraphQL)'],
	['type: a type of results and inputs gets a required field', { version: 1, queries: { x: { output: named('A',{ b: text }) }, y: { input: named('A',{ b: text }) }}}, { version: 1, queries: { x: { output: named('A',{ b: text, c: text }) }, y: { input: named('A',{ b: text, c: text }) }}}, 'breaking A.c: is new, required (services)'],
	['file: a larger size', upload(5), upload(9), 'compatible put.input.a: maxBytes 5 → 9'],
	['file: a smaller size', upload(9), upload(5), 'breaking put.input.a: maxBytes 9 → 5 (services)'],
	['file: the same types in another order', upload(5, 'image/png', 'text/csv'), upload(5, 'text/csv', 'image/png')],
	['file: a type becomes its family', upload(5, 'image/png'), upload(5, 'image/*'), 'compatible put.input.a: types image/png → image/*'],
	['file: a family becomes a type', upload(5, 'image/*'), upload(5, 'image/png'), 'breaking put.input.a: types image/* → image/png (services)'],
	['file: any type', upload(5, 'image/png'), upload(5), 'compatible put.input.a: types image/png → any'],
	['file: only some types', upload(5), upload(5, 'image/*'), 'breaking put.input.a: types any → image/* (services)'],
	['signal: a description', signal({ data: Id }), signal({ data: Id, description: 'x' })],
	['signal: is new', { version: 1 }, signal({}), 'compatible signals.decided: is new'],
	['signal: is gone', signal({}), { version: 1, signals: {} }, 'breaking signals.decided: is gone (sagas)'],
	['signal: gets a key', signal({ data: Id }), signal({ data: Id, key: 'id' }), 'breaking signals.decided: key none → id (sagas)'],
	['signal: gets data', signal({}), signal({ data: Id }), 'breaking signals.decided.data: null → object (sagas)'],
	['signal: an optional field is new', signal({ data: Id }), signal({ data: Noted }), 'compatible signals.decided.data.note: is new, optional'],
	['signal: a required field is new', signal({ data: Id }), signal({ data: Id.extend({ a: text }) }), 'breaking signals.decided.data.a: is new, required (sagas)'],
	['signal: a field is renamed', signal({ data: Noted }), signal({ data: Memo }), 'undecidable signals.decided.data.note: is gone (sagas)', 'compatible signals.decided.data.memo: is new, optional'],
	['pieces: are new', streamed(), streamed(text), 'compatible put.pieces: is new'],
	['pieces: are gone', streamed(text), streamed(), 'breaking put.pieces: is gone (sagas)'],
	['pieces: another form', streamed(oneOf(card, cash)), streamed(oneOf(card, cash, bank)), 'compatible put.pieces: also allows kind "bank"'],
	['pieces: a named type is narrower', streamed(named('P', { a: text })), streamed(named('P', { a: text.max(3) })), 'breaking P.a: maxLength none → 3 (sagas)'],
];

const all = 'services, REST, GraphQL, gRPC';

for (const [what, before, after, ...expected] of table) {
	test(what, () => {
		const old = lockContracts([contract('things', before)]);
		const now = lockContracts([contract('things', after)], old);
		const reported = compareLocks(old, now).map(({ verdict, place, text, affects }) => {
			const whom = affects.join(', ').replace(all, 'all');
			return `${verdict} ${place}: ${text}${whom === '' ? '' : ` (${whom})`}`;
		});
		assert.deepEqual(reported, expected);
	});
}

test('a contract that is gone breaks all its callers, and a new one nobody', () => {
	const [one, other] = ['one', 'other'].map((name) => lockContracts([contract(name, event(Id))]));
	assert.ok(one && other);
	const changes = compareLocks(one, other);
	assert.deepEqual(
		changes.map(({ contract, verdict, affects }) => [contract, verdict, affects]),
		[
			['one.v1', 'breaking', ['subscribers']],
			['other.v1', 'compatible', []],
		],
	);
});

test('a new major version must still read the stored events of the old one', () => {
	const old = lockContracts([contract('things', event(Noted, { from: first }))]);
	const now = lockContracts([contract('things', { ...event(Memo), version: 2 })]);
	const changes = compareLocks(old, now).filter(({ affects }) => affects.includes('stored events'));
	assert.deepEqual(
		changes.map(({ contract, verdict, text }) => [contract, verdict, text]),
		[
			['things.v2', 'breaking', 'schema version 2 → 1'],
			['things.v2', 'breaking', 'is gone'],
		],
	);
});

test('a new major version must still read the signals and pieces of sagas in flight', () => {
	const old = lockContracts([contract('things', { ...streamed(text), ...signal({}) })]);
	const now = lockContracts([contract('things', { ...streamed(Id), version: 2 })]);
	const changes = compareLocks(old, now).filter(({ affects }) => affects.includes('sagas'));
	assert.deepEqual(
		changes.map(({ contract, verdict, place }) => [contract, verdict, place]),
		[
			['things.v2', 'breaking', 'put.pieces'],
			['things.v2', 'breaking', 'signals.decided'],
		],
	);
});

test('the lock of an earlier release has one upcaster where it says `true`', () => {
	const now = lockContracts([contract('things', event(Id, { from: first }))]);
	const old = JSON.parse(JSON.stringify(now, (key, value) => (key === 'from' ? true : value)));
	assert.deepEqual(compareLocks(old, now), []);
});

test('parties that do not exist are not affected', () => {
	const [old, now] = [z.int(), z.number()].map((a) =>
		lockContracts([contract('things', field(a))]),
	);
	assert.ok(old && now);
	const reported = compareLocks(old, now, ['GraphQL', 'gRPC']).map(({ verdict, text }) => [
		verdict,
		text,
	]);
	assert.deepEqual(reported, [['compatible', 'integer → number']]);
});

test('a field whose number has changed in an edited lock breaks gRPC', () => {
	const old = lockContracts([contract('things', query(object({ a: text, b: text })))]);
	const edited = JSON.parse(JSON.stringify(old).replaceAll('["a","b"]', '["b","a"]'));
	const changes = compareLocks(old, edited).map(({ place, text, affects }) => [
		place,
		text,
		affects,
	]);
	assert.deepEqual(changes, [
		['get.input.a', 'number 1 → 2', ['gRPC']],
		['get.input.b', 'number 2 → 1', ['gRPC']],
	]);
});
