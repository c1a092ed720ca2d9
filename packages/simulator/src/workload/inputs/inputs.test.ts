import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contract } from 'flotilla';
import type { Operation } from 'flotilla/internal';
import { z } from 'zod';
import { Chance } from '../../kernel/chance.ts';
import { Choices } from '../choices.ts';
import { Inputs } from './inputs.ts';
import { Memory } from './memory.ts';

function operationOf(name: string, input: z.ZodType): Operation {
	const { operations } = contract('rooms', { version: 1, commands: { [name]: { input } } });
	return operations.get(name) as Operation;
}

function inputsOf(
	operation: Operation,
	memory = new Memory([]),
	{ count = 100, seed = 1, isFocused = false } = {},
): readonly Record<string, unknown>[] {
	const choices = new Choices(new Chance(seed).stream('test'));
	const inputs = new Inputs(choices, 1, isFocused ? operation.address : undefined);
	const material = {
		entities: memory.entities,
		aliases: memory.aliases,
		anchor: undefined,
		subjects: ['ada'],
		isMinimal: false,
		stageOf: () => ({ name: 'fresh', prospect: 1 }),
		wouldFind: () => false,
		isUnique: () => false,
	};
	return Array.from({ length: count }, () => inputs.generate(operation, material).input as never);
}

const Tree: z.ZodType = z.object({
	label: z.string(),
	get children() {
		return z.array(Tree);
	},
});

const Filter: z.ZodType = z.lazy(() =>
	z.union([
		z.object({ is: z.int() }),
		z.object({ left: Filter, right: Filter }),
		z.object({ when: Filter, so: Filter, otherwise: Filter }),
	]),
);

const schemas: Readonly<Record<string, z.ZodType>> = {
	'repeated fields': z
		.object({
			password: z.string(),
			confirm: z.string(),
			email: z.email(),
			confirm_email: z.email(),
		})
		.refine((one) => one.password === one.confirm && one.email === one.confirm_email),
	'fields that repeat nothing': z.object({
		password: z.string(),
		confirm: z.literal('DELETE'),
		repeat: z.enum(['daily', 'weekly']),
		confirmation: z.uuid(),
		passwordConfirm: z.boolean(),
	}),
	'a time zone': z.object({
		timeZone: z
			.string()
			.refine((zone) => ['UTC', ...Intl.supportedValuesOf('timeZone')].includes(zone)),
	}),
	formats: z.object({
		a: z.email(),
		b: z.uuid(),
		c: z.uuidv7(),
		d: z.url(),
		e: z.ipv4(),
		f: z.base64url(),
		g: z.ulid(),
	}),
	times: z.object({ a: z.iso.datetime(), b: z.iso.date(), c: z.iso.time(), d: z.iso.duration() }),
	patterns: z.object({
		a: z.string().regex(/^B\d{4}$/),
		b: z.string().regex(/^\P{Cc}*$/u),
		c: z
			.string()
			.regex(/^[a-f]+$/)
			.min(3)
			.max(8),
	}),
	'several patterns': z.object({
		password: z.string().min(8).regex(/[A-Z]/).regex(/\d/).regex(/[!?]/),
		key: z.string().startsWith('sk_').endsWith('_x'),
	}),
	lookaheads: z.object({
		strong: z
			.string()
			.regex(/^(?=.*[a-z])(?=.*[A-Z])(?=.*\d)(?=.*[@$!%*?&])[A-Za-z\d@$!%*?&]{12,}$/),
		plain: z.string().regex(/^(?=.*[A-Z])(?=.*\d)[A-Za-z\d]{8,16}$/),
	}),
	'rare formats': z.object({
		base64: z.base64(),
		cidrv4: z.cidrv4(),
		cidrv6: z.cidrv6(),
		creditCard: z.creditCard(),
		cuid2: z.cuid2(),
		currencyCode: z.currencyCode(),
		e164: z.e164(),
		emoji: z.emoji(),
		guid: z.guid(),
		hex: z.hex(),
		hostname: z.hostname(),
		httpUrl: z.httpUrl(),
		iban: z.iban(),
		ipv6: z.ipv6(),
		jwt: z.jwt(),
		ksuid: z.ksuid(),
		mac: z.mac(),
		nanoid: z.nanoid(),
		xid: z.xid(),
	}),
	'an intersection of strings': z.intersection(z.string().min(2), z.string().max(9)),
	'a narrow range': z.number().gt(0).lt(0.005),
	'a slash in an id': z.object({ a: z.int() }).meta({ id: 'a/b' }),
	'a date of birth': z.object({
		birthDate: z.iso.date().refine((date) => new Date(date) < new Date()),
	}),
	unicode: z.string().regex(/^[\u{1F600}-\u{1F64F}]$/u),
	lengths: z.object({
		a: z.string().length(3),
		b: z.string().min(30),
		c: z.array(z.int()).min(5).max(6),
	}),
	numbers: z.object({
		a: z.int().min(500).max(510),
		b: z.int().negative(),
		c: z.number().gt(0).lt(1),
		d: z.int().min(3).max(999).multipleOf(50),
	}),
	unions: z
		.discriminatedUnion('kind', [
			z.object({ kind: z.literal('a'), n: z.int() }),
			z.object({ kind: z.literal('b') }),
		])
		.and(z.object({})),
	others: z.object({
		a: z.tuple([z.string(), z.int()]),
		b: z.record(z.string(), z.boolean()),
		c: z.string().nullable(),
		d: z.json(),
		e: z.unknown(),
	}),
	recursion: Tree,
	'recursion through a union': Filter,
};

for (const [name, schema] of Object.entries(schemas)) {
	test(`inputs are valid: ${name}`, () => {
		const wrapped = z.object({ value: schema });
		for (const input of inputsOf(operationOf('use', wrapped))) {
			assert.deepEqual(wrapped.safeParse(input).error?.issues, undefined, JSON.stringify(input));
		}
	});
}

test('an input is cut short if its schema has only huge values, or no finite one', () => {
	const Endless: z.ZodType = z.lazy(() => z.object({ a: Endless, b: Endless, c: Endless }));
	for (const value of [Endless, z.array(z.string().min(500_000)).min(5_000)]) {
		const [input] = inputsOf(operationOf('use', z.object({ value })), new Memory([]), { count: 1 });
		assert.ok(JSON.stringify(input).length < 2_000_000);
	}
});

test('most inputs name what earlier responses have named, with the version that belongs to it', () => {
	const memory = new Memory([]);
	const operation = operationOf('createRoom', z.object({}));
	for (const version of [17, 23]) {
		const output = { id: `made-${version}`, version, floor: { id: 'elsewhere' } };
		memory.add({ operation, principal: undefined, input: {}, output });
	}
	const inputs = inputsOf(
		operationOf('book', z.object({ roomId: z.string(), version: z.int() })),
		memory,
	);
	const fitting = inputs.filter(({ roomId, version }) => roomId === `made-${version}`);
	assert.ok(fitting.length >= 30, `${fitting.length} of 100`);
	assert.ok(inputs.some(({ roomId }) => /^room-\d+$/.test(String(roomId))));
});

test('an enum mostly has the value that belongs to the id beside it', () => {
	const memory = new Memory([]);
	const operation = operationOf('createRoom', z.object({}));
	memory.add({ operation, principal: undefined, input: {}, output: { id: 'made', wing: 'e' } });
	const wing = z.enum(['a', 'b', 'c', 'd', 'e', 'f']);
	const inputs = inputsOf(operationOf('book', z.object({ wing, roomId: z.string() })), memory);
	const wings = inputs.filter(({ roomId }) => roomId === 'made').map((input) => input.wing);
	assert.ok(wings.filter((one) => one === 'e').length > wings.length / 2, wings.join());
	assert.ok(new Set(wings).size > 3);
});

test('a supply is tight in some runs, and lasts for many calls in others', () => {
	const medianOf = (name: string, seed: number): number =>
		inputsOf(operationOf(name, z.object({ amount: z.int().min(1) })), new Memory([]), { seed })
			.map(({ amount }) => Number(amount))
			.sort((left, right) => left - right)[50] as number;
	for (const name of ['topUp', 'createBudget']) {
		const ratios = [1, 2, 3, 4, 5, 6, 7, 8].map(
			(seed) => medianOf(name, seed) / medianOf('pay', seed),
		);
		assert.ok(Math.min(...ratios) < 2 && Math.max(...ratios) > 5, `${name}: ${ratios}`);
	}
});

test('the code of one thing is only a guess for that of another', () => {
	const memory = new Memory([]);
	const operation = operationOf('create', z.object({}));
	memory.add({ operation, principal: undefined, input: {}, output: { doorCode: 'of-door' } });
	const countOf = (name: string): number =>
		inputsOf(operationOf('use', z.object({ [name]: z.string() })), memory).filter(
			(input) => input[name] === 'of-door',
		).length;
	assert.ok(countOf('promoCode') < 58);
	for (const name of ['doorCode', 'code', 'fromCode']) assert.ok(countOf(name) > 60, name);
});

test('a focused operation gets the maxima of its schema, except for numbers over which it may loop', () => {
	const upTo = (most: number) => z.int().min(1).max(most);
	const fields = { weight: upTo(90_000), amount: upTo(5e7), pages: upTo(90_000), height: z.int() };
	const operation = operationOf('ship', z.object(fields));
	const largestOf = (isFocused: boolean) => {
		const inputs = inputsOf(operation, new Memory([]), { count: 300, isFocused });
		return Object.keys(fields).map((name) => Math.max(...inputs.map((one) => Number(one[name]))));
	};
	assert.deepEqual(largestOf(true), [90_000, 5e7, 1_000, 1_000]);
	assert.deepEqual(largestOf(false), [1_000, 1e6, 1_000, 1_000]);
});
