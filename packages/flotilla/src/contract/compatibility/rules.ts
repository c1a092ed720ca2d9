import type { FileRules } from '../file-fields.ts';
import { acceptsType } from '../file-names.ts';
import type { JsonSchema } from '../schema.ts';
import { ANNOTATIONS, type Form } from './forms.ts';

/**
 * The fate of the values of one schema where another one is expected.
 *
 * - `fits`: they are taken as they are.
 * - `omits`: they are, but never have a field that the other schema offers.
 * - `drops`: they have a field that the other schema does not know.
 * - `lacks`: they lack a field that the other schema requires.
 * - `fails`: some are rejected.
 * - `unknown`: only somebody who understands the schema can decide.
 */
export type Fit = 'fits' | 'omits' | 'drops' | 'lacks' | 'fails' | 'unknown';

/** A rule for the value itself that differs. */
export interface RuleChange {
	readonly text: string;
	/** Old values, where the new schema is expected. */
	readonly forward: Fit;
	/** New values, where the old schema is expected. */
	readonly backward: Fit;
}

/** The pairs of keywords that bound a size, by the type that they are for. */
const BOUNDS = [
	['number', 'minimum', 'maximum'],
	['string', 'minLength', 'maxLength'],
	['array', 'minItems', 'maxItems'],
	['object', 'minProperties', 'maxProperties'],
] as const;

/** Keywords that the comparison of whole schemas looks at. */
const STRUCTURE = [
	'type',
	'const',
	'enum',
	'properties',
	'required',
	'additionalProperties',
	'propertyNames',
	'items',
	'prefixItems',
	'allOf',
];
const TEXT_FORM = ['format', 'pattern', 'contentEncoding'];
const SIZES = [...BOUNDS.flatMap(([, ...keywords]) => keywords)] as readonly string[];
const KNOWN: ReadonlySet<string> = new Set([
	...ANNOTATIONS,
	...STRUCTURE,
	...TEXT_FORM,
	...SIZES,
	'exclusiveMinimum',
	'exclusiveMaximum',
	'multipleOf',
	'uniqueItems',
]);

/** Compares the rules of two forms of the same type, apart from those for the parts of a value. */
export function changedRules(old: Form, now: Form): readonly RuleChange[] {
	const found = BOUNDS.flatMap(([, least, most]) => [
		...changedBound(least, lowest(old, least), lowest(now, least)),
		...changedBound(most, highest(old, most), highest(now, most)),
	]);
	return [
		...found,
		...changedStep(old.node.multipleOf, now.node.multipleOf),
		...changedPresence('uniqueItems', old.node.uniqueItems, now.node.uniqueItems),
		...changedPresence(
			'format',
			textForm(old.node),
			textForm(now.node),
			[old.node, now.node].map(formatName),
		),
		...changedOthers(old.node, now.node),
	];
}

/** Compares two `file()` schemas, whose fields follow from their rules. Returns `undefined` for other forms. */
export function changedFileRules(old: Form, now: Form): readonly RuleChange[] | undefined {
	const [before, after] = [old, now].map(({ node }) => node['x-file'] as FileRules | undefined);
	if (before === undefined || after === undefined) return undefined;
	const sizes = changedBound('maxBytes', [before.maxBytes, 0], [after.maxBytes, 0]);
	const [forward, backward] = [typesFit(before, after), typesFit(after, before)];
	if (forward === 'fits' && backward === 'fits') return sizes;
	const show = ({ types }: FileRules): string => types?.join(' | ') ?? 'any';
	return [...sizes, { text: `types ${show(before)} → ${show(after)}`, forward, backward }];
}

function typesFit({ types }: FileRules, expected: FileRules): Fit {
	const isCovered = types?.every((type) => acceptsType(expected, type));
	return (isCovered ?? expected.types === undefined) ? 'fits' : 'fails';
}

/** Whether a constant keeps the rules of a form. */
export function constantFits(value: unknown, form: Form): Fit {
	const { type, node } = form;
	if (type === 'anything') return isPlain(node) ? 'fits' : 'unknown';
	if (type === 'constant')
		return JSON.stringify(value) === JSON.stringify(node.const) ? 'fits' : 'fails';
	const ofValue = value === null ? 'null' : typeof value;
	const isRight = type === 'integer' ? Number.isInteger(value) : ofValue === type;
	if (!isRight) return 'fails';
	if (ofValue === 'object') return 'unknown';
	const size = typeof value === 'string' ? value.length : value;
	if (typeof size !== 'number') return 'fits';
	const [least, most] =
		ofValue === 'string'
			? (['minLength', 'maxLength'] as const)
			: (['minimum', 'maximum'] as const);
	if (size < lowest(form, least)[0] || size > highest(form, most)[0]) return 'fails';
	const others = [...TEXT_FORM, 'multipleOf', 'exclusiveMinimum', 'exclusiveMaximum', 'allOf'];
	return others.some((keyword) => keyword in node) ? 'unknown' : 'fits';
}

function isPlain(node: JsonSchema): boolean {
	return Object.keys(node).every((keyword) => ANNOTATIONS.has(keyword));
}

/** A bound, and 1 where the value itself is outside: an exclusive bound is the stricter one. */
type Bound = readonly [value: number, exclusive: 0 | 1];

function lowest({ type, node }: Form, keyword: string): Bound {
	const value = boundOf(node[keyword], Number.NEGATIVE_INFINITY);
	const above = keyword === 'minimum' ? (node.exclusiveMinimum as number | undefined) : undefined;
	if (above === undefined || above < value) return [value, 0];
	return type === 'integer' ? [Math.max(value, Math.floor(above) + 1), 0] : [above, 1];
}

/** Integers end where a number of JavaScript does, which is no bound of the author. */
function boundOf(value: unknown, none: number): number {
	return typeof value === 'number' && Math.abs(value) < Number.MAX_SAFE_INTEGER ? value : none;
}

function highest({ type, node }: Form, keyword: string): Bound {
	const value = boundOf(node[keyword], Number.POSITIVE_INFINITY);
	const below = keyword === 'maximum' ? (node.exclusiveMaximum as number | undefined) : undefined;
	if (below === undefined || below > value) return [value, 0];
	return type === 'integer' ? [Math.min(value, Math.ceil(below) - 1), 0] : [below, 1];
}

function changedBound(keyword: string, old: Bound, now: Bound): readonly RuleChange[] {
	const isLower = keyword.startsWith('min');
	const difference = (now[0] === old[0] ? 0 : now[0] - old[0]) * (isLower ? 1 : -1);
	const strictness = difference || now[1] - old[1];
	if (strictness === 0) return [];
	const show = ([value, exclusive]: Bound): string =>
		Number.isFinite(value) ? `${exclusive ? 'beyond ' : ''}${value}` : 'none';
	const text = `${keyword} ${show(old)} → ${show(now)}`;
	return [changed(text, strictness > 0)];
}

function changed(text: string, isStricter: boolean): RuleChange {
	return isStricter
		? { text, forward: 'fails', backward: 'fits' }
		: { text, forward: 'fits', backward: 'fails' };
}

function changedStep(old: unknown, now: unknown): readonly RuleChange[] {
	if (old === now) return [];
	const text = `multipleOf ${old ?? 'none'} → ${now ?? 'none'}`;
	const divides = (step: unknown, value: unknown): Fit => {
		if (step === undefined) return 'fits';
		return value !== undefined && Number.isInteger(Number(value) / Number(step)) ? 'fits' : 'fails';
	};
	return [{ text, forward: divides(now, old), backward: divides(old, now) }];
}

/** A rule that cannot be compared with another one of its kind: only its absence says something. */
function changedPresence(
	keyword: string,
	old: unknown,
	now: unknown,
	shown: readonly unknown[] = [old, now],
): readonly RuleChange[] {
	const [before, after] = [old || undefined, now || undefined];
	if (before === after) return [];
	const text = `${keyword} ${shown[0] || 'none'} → ${shown[1] || 'none'}`;
	if (before !== undefined && after !== undefined) {
		return [{ text, forward: 'unknown', backward: 'unknown' }];
	}
	return [changed(text, before === undefined)];
}

function textForm(node: JsonSchema): string {
	return TEXT_FORM.map((keyword) => node[keyword] ?? '').join('');
}

/** The patterns of formats are long, and say no more than the name. */
function formatName({ format, pattern }: JsonSchema): unknown {
	return format ?? pattern;
}

/** Rules that this code does not understand: it says so instead of guessing. */
function changedOthers(old: JsonSchema, now: JsonSchema): readonly RuleChange[] {
	const keywords = new Set([...Object.keys(old), ...Object.keys(now)]);
	return [...keywords]
		.filter((keyword) => !KNOWN.has(keyword))
		.filter((keyword) => JSON.stringify(old[keyword]) !== JSON.stringify(now[keyword]))
		.map((keyword) => ({ text: `other ${keyword}`, forward: 'unknown', backward: 'unknown' }));
}
