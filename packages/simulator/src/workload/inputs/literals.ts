import { Random, stringMatching } from 'fast-check';
import type { FileRules } from 'flotilla/files';
import { xorshift128plus } from 'pure-rand/generator/xorshift128plus';
import { runOutside } from '../../kernel/kernel.ts';
import type { Choices } from '../choices.ts';
import type { Scalar } from '../entity.ts';
import { type Field, keyedThingOf, thingOf } from './names.ts';

/** The keywords of JSON Schema that a workload uses. */
export interface Schema {
	readonly $ref?: string;
	/** The mark of `file()`. */
	readonly 'x-file'?: FileRules;
	readonly type?: string | readonly string[];
	readonly const?: unknown;
	readonly enum?: readonly unknown[];
	readonly examples?: readonly unknown[];
	readonly anyOf?: readonly Schema[];
	readonly oneOf?: readonly Schema[];
	readonly allOf?: readonly Schema[];
	readonly properties?: Readonly<Record<string, Schema>>;
	readonly required?: readonly string[];
	readonly propertyNames?: Schema;
	readonly additionalProperties?: Schema | boolean;
	readonly items?: Schema | boolean;
	readonly prefixItems?: readonly Schema[];
	readonly minItems?: number;
	readonly maxItems?: number;
	readonly minimum?: number;
	readonly maximum?: number;
	readonly exclusiveMinimum?: number;
	readonly exclusiveMaximum?: number;
	readonly multipleOf?: number;
	readonly minLength?: number;
	readonly maxLength?: number;
	readonly pattern?: string;
	readonly format?: string;
}

const HOUR_MS = 3_600_000;
/** Few values make calls collide. */
const FEW = 3;
const SMALL = [1, 1, 2, 2, 3, 5];
const MONEY = /amount|price|minor|cent|total|balance|limit|budget|fee|cost|credit|point/i;
/** The names of moments, in milliseconds since 1970. */
const TIME = /At(?:Ms)?$|^(?:at|from|to|until|since|start|end|due|time)Ms$|timestamp/;
const BIRTH = /birth|born|^dob$/i;
const ADULT_HOURS = 30 * 365 * 24;
const LIMIT = /limit|budget|balance|credit/i;
const PRICE = /price|fee|cost|rate/i;
const QUANTITY = /quantity|qty|units|(?<!dis|ac)count$|pieces/i;
const SUPPLY_SCALES = [1, 10, 100];
const CAPACITY = /capacity|seats|slots|spots|places|copies|stock|^max/i;
/** Handlers may loop over other numbers. */
export const LARGE_COUNT = 1_000;
const LARGE_AMOUNT = 1_000_000;
/** A higher maximum is that of a type, such as `z.int32()`, and not one that the author has chosen. */
const CHOSEN_MAX = 1_000_000_000;
/** Published test numbers, whose check digits are right. */
const CARDS = ['4242424242424242', '4111111111111111', '5555555555554444'];
const TIME_ZONE = /time_?zone$|^tz$/i;
const TIME_ZONES = ['UTC', 'Europe/Berlin', 'America/New_York'];
const IBANS = ['DE89370400440532013000', 'GB82WEST12345698765432', 'NL91ABNA0417164300'];

/**
 * A `supply` is small in some runs, and lasts for many small amounts in the others. An `extreme` number is a large one, or
 * the maximum of its schema.
 */
type Size = 'small' | 'supply' | 'large' | 'extreme';

/** Whether a remembered value fits a schema. */
export function fits(value: Scalar, schema: Schema, type: string): boolean {
	if (typeof value === 'number') {
		const [least, most] = rangeOf(schema);
		const isOfType = type === 'number' || (type === 'integer' && Number.isInteger(value));
		return isOfType && value >= least && value <= most;
	}
	const { minLength = 0, maxLength = Infinity } = schema;
	if (type !== 'string' || value.length < minLength || value.length > maxLength) return false;
	return patternsOf(schema).every((pattern) => patternOf(pattern).test(value));
}

/** Makes new strings and numbers: readable ones, and few of them. */
export class Literals {
	readonly #choices: Choices;
	/** The highest number so far, by the word of a field. */
	readonly #counts = new Map<string, number>();
	/** Amounts of money have one magnitude in a run, so that balances both suffice and run out. */
	readonly #moneyUnit: number;
	/** In some runs a limit is tight, and in others calls get past it. */
	readonly #scales = new Map<string, number>();

	/** In some runs there is one of everything, so that three users find it sold out. */
	readonly #isScarce: boolean;

	constructor(choices: Choices) {
		this.#choices = choices;
		this.#moneyUnit = choices.pick([1, 100, 100, 1_000, 10_000]);
		this.#isScarce = choices.chance(0.35);
	}

	number({ name }: Field, schema: Schema, size: Size): number {
		const [least, most] = rangeOf(schema);
		const timeMs = hoursAhead(1 + Math.floor(this.#choices.below(6)) / 2);
		if (TIME.test(name) && timeMs >= least && timeMs <= most) return timeMs;
		const isMoney = MONEY.test(name) && most > 100;
		const step = schema.multipleOf ?? 1;
		if (size === 'large' || size === 'extreme') {
			const large = Math.max(least, Math.min(most, isMoney ? LARGE_AMOUNT : LARGE_COUNT));
			// A plural, such as `pages` or `nights`, usually counts things too.
			const isCount =
				QUANTITY.test(name) || CAPACITY.test(name) || (!isMoney && name.endsWith('s'));
			const mayBeMost = size === 'extreme' && !isCount && most > large && most <= CHOSEN_MAX;
			return mayBeMost && this.#choices.chance(0.5) ? most : large;
		}
		if (this.#isScarce && CAPACITY.test(name) && least <= 1 && most >= 1 && step === 1) return 1;
		const isSupply =
			(size === 'supply' && (isMoney || QUANTITY.test(name)) && !PRICE.test(name)) ||
			(isMoney && LIMIT.test(name));
		const scale = isSupply
			? this.#scales.getOrInsertComputed(name, () => this.#choices.pick(SUPPLY_SCALES))
			: 1;
		const unit = Math.min(
			(isMoney ? this.#moneyUnit : 1) * scale,
			Math.max(1, Math.floor(most / 5)),
		);
		const value = this.#choices.pick(least === 0 ? [0, ...SMALL, ...SMALL] : SMALL) * unit * step;
		return Math.min(most, value < least ? least + value - unit * step : value);
	}

	/** @param isNew Whether it should differ from all earlier ones. */
	string(field: Field, schema: Schema, isNew: boolean): string {
		const word = keyedThingOf(field) ?? thingOf(field) ?? field.topic[0] ?? 'id';
		const number = isNew
			? (this.#counts.get(word) ?? FEW) + 1
			: 1 + Math.floor(this.#choices.below(FEW));
		if (isNew) this.#counts.set(word, number);
		const { minLength = 0 } = schema;
		const plain = `${word}-${number}`.padEnd(minLength, 'x');
		const candidates = [
			...formatted(schema, field, word, number),
			...(TIME_ZONE.test(field.name) ? [TIME_ZONES[number % TIME_ZONES.length] as string] : []),
			plain,
			plain.toUpperCase(),
			`${word}${number}`,
		];
		const fitting = candidates.find((candidate) => fits(candidate, schema, 'string'));
		const others = fitting === undefined ? matchingAll(schema) : [];
		const usable = others.filter((other) => fits(other, schema, 'string'));
		return fitting ?? usable[number % usable.length] ?? String(number).padStart(minLength, 'x');
	}
}

function hoursAhead(hours: number): number {
	return (Math.floor(Date.now() / HOUR_MS) + hours) * HOUR_MS;
}

function formatted(
	{ format }: Schema,
	field: Field,
	word: string,
	number: number,
): readonly string[] {
	const agoHours = BIRTH.test(field.name) ? ADULT_HOURS : 0;
	const inHours = (hours: number): string => new Date(hoursAhead(hours - agoHours)).toISOString();
	const steps = 1 + (number % 4);
	const byFormat: Readonly<Record<string, () => string>> = {
		email: () => `user-${number}@example.com`,
		uuid: () => `00000000-0000-4000-8000-${String(number).padStart(12, '0')}`,
		uri: () => `https://example.com/${word}-${number}`,
		hostname: () => `host-${number}.example.com`,
		ipv4: () => `192.0.2.${number % 256}`,
		ipv6: () => `2001:db8::${number}`,
		'date-time': () => inHours(steps),
		// Some commands are possible only from that day on.
		date: () => inHours(24 * ((number + 3) % 4)).slice(0, 10),
		time: () => `1${steps}:00:00`,
		duration: () => `PT${steps}H`,
		emoji: () => String.fromCodePoint(0x1f600 + (number % 64)),
		jwt: () => unsignedToken(`user-${number}`),
		credit_card: () => CARDS[number % CARDS.length] as string,
		iban: () => IBANS[number % IBANS.length] as string,
	};
	const value = byFormat[format ?? '']?.();
	return value === undefined ? [] : [value, value.replace('.000', '')];
}

/** Has the form of a JSON Web Token. No key verifies it. */
function unsignedToken(sub: string): string {
	const parts = [{ alg: 'HS256', typ: 'JWT' }, { sub }, 'unsigned'];
	return parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
}

function rangeOf(schema: Schema): readonly [least: number, most: number] {
	const { minimum = -Infinity, maximum = Infinity, exclusiveMinimum, exclusiveMaximum } = schema;
	const { multipleOf: step } = schema;
	const width = (exclusiveMaximum ?? maximum) - (exclusiveMinimum ?? minimum);
	const gap = schema.type === 'integer' ? 1 : Math.min(0.01, width / 4);
	const least = exclusiveMinimum === undefined ? minimum : exclusiveMinimum + gap;
	const most = exclusiveMaximum === undefined ? maximum : exclusiveMaximum - gap;
	if (step === undefined) return [least, most];
	return [Math.ceil(least / step) * step, Math.floor(most / step) * step];
}

const PASSWORDS = ['Secret', 'LongerSecret', 'AnEvenLongerSecret'].flatMap((word) =>
	['11', '22', '11!', '22@'].map((end) => word + end),
);

const UNICODE = /\\[pu]\{|[\u{10000}-\u{10ffff}]/iu;
const patterns = new Map<string, RegExp>();
const samples = new Map<string, readonly string[]>();

/** JSON Schema drops the flags. A pattern that is valid with neither matches everything, and is left to its schema. */
function patternOf(pattern: string): RegExp {
	const compiled = (flags: string): RegExp | undefined => {
		try {
			return new RegExp(pattern, flags);
		} catch {
			return undefined;
		}
	};
	return patterns.getOrInsertComputed(
		pattern,
		() => compiled(UNICODE.test(pattern) ? 'u' : '') ?? compiled('v') ?? /(?:)/,
	);
}

function patternsOf({ pattern, allOf = [] }: Schema): readonly string[] {
	return [...(pattern === undefined ? [] : [pattern]), ...allOf.flatMap(patternsOf)];
}

/** Strings that may match all patterns. Several patterns usually ask for one part each, as those of a password do. */
function matchingAll(schema: Schema): readonly string[] {
	const each = patternsOf(schema).map(matching);
	if (each.length < 2) return each.flat();
	const joined = each
		.flat()
		.map((_, index) => each.map((some) => some[index % some.length]).join(''));
	return [...each.flat(), ...joined];
}

/** Draws from the generator itself, because `sample` of fast-check is asynchronous. */
function drawMatching(pattern: RegExp): readonly string[] {
	const strings = stringMatching(pattern);
	const source = xorshift128plus(1);
	return Array.from({ length: 100 }, () => {
		source.jump();
		return strings.generate(new Random(source), undefined).value;
	});
}

/** The samples depend only on the pattern, so that all runs of a thread can share them. */
function matching(pattern: string): readonly string[] {
	return samples.getOrInsertComputed(pattern, () => {
		try {
			const some = runOutside(() => drawMatching(patternOf(pattern)));
			return [...new Set(some)].filter((one) => one !== '');
		} catch {
			// fast-check supports no lookahead. If the pattern is not that of a password, the operation needs an example.
			return PASSWORDS;
		}
	});
}
