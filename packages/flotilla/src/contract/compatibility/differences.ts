import { protobufAnnotationsOf } from '../protobuf/annotations.ts';
import type { JsonSchema } from '../schema.ts';
import { declaredNumbersOf, numbersOf } from './field-numbers.ts';
import { describeForm, type Form, formsOf, type LocatedSchema, labelOf, nameIn } from './forms.ts';
import type { LockedContract } from './lock.ts';
import { protocolKind } from './protocol-kinds.ts';
import {
	changedFileRules,
	changedRules,
	constantFits,
	type Fit,
	type RuleChange,
} from './rules.ts';

/** One difference between two versions of a schema, evaluated in both directions. */
export interface Difference extends RuleChange {
	/** `place.input.lines[].sku`; `Order.total` in a schema with a name. */
	readonly place: string;
	/** The one protocol to which it matters; absent for a difference of the values themselves. */
	readonly only?: 'services' | 'GraphQL' | 'gRPC';
	/** Whether values that fit both versions mean something else now. */
	readonly changesMeaning?: true;
}

/** Two versions of the schemas of a contract or an aggregate. */
export interface Versions {
	readonly old: Pick<LockedContract, '$defs' | 'fields'>;
	readonly now: Pick<LockedContract, '$defs' | 'fields'>;
}

/** How deep alternatives are compared inside of alternatives, before the verdict is `unknown`. */
const DEPTH_MAX = 4;

interface Pair {
	readonly old: LocatedSchema;
	readonly now: LocatedSchema;
	readonly place: string;
}

/** Compares two versions of a schema with all that it refers to. */
export function differencesOf(
	versions: Versions,
	name: string,
	pair: { readonly old: unknown; readonly now: unknown },
): readonly Difference[] {
	const old = { schema: pair.old, name };
	return new Comparison(versions, 0).run({ old, now: { schema: pair.now, name }, place: name });
}

/** The worst of several verdicts; `fits` when there are none. */
function worstOf(fits: readonly Fit[]): Fit {
	const order: readonly Fit[] = ['fails', 'lacks', 'unknown', 'drops', 'omits'];
	return order.find((one) => fits.includes(one)) ?? 'fits';
}

/**
 * Compares pairs of schemas. Where both refer to a schema with a name, that pair waits for its turn, so that
 * schemas may contain themselves.
 */
class Comparison {
	readonly #versions: Versions;
	readonly #roots: Readonly<Record<keyof Versions, JsonSchema>>;
	readonly #depth: number;
	readonly #seen = new Set<string>();
	readonly #waiting: Pair[] = [];
	/** The schemas around those that are being compared. */
	readonly #open: { readonly old: unknown; readonly now: unknown }[] = [];

	constructor(versions: Versions, depth: number) {
		this.#versions = versions;
		const { old, now } = versions;
		this.#roots = { old: { $defs: old.$defs }, now: { $defs: now.$defs } };
		this.#depth = depth;
	}

	run(pair: Pair): readonly Difference[] {
		const found = [...this.#compare(pair)];
		for (let next = this.#waiting.pop(); next !== undefined; next = this.#waiting.pop()) {
			found.push(...this.#compare(next));
		}
		return found;
	}

	*#compare(pair: Pair): Iterable<Difference> {
		const [old, now] = [referenceOf(pair.old), referenceOf(pair.now)];
		yield* this.#renamed(pair, typeName(old), typeName(now));
		if (old === undefined || now === undefined) {
			yield* this.#compareForms(pair);
			return;
		}
		const both = `${old} ${now}`;
		if (this.#seen.has(both)) return;
		this.#seen.add(both);
		this.#waiting.push({ ...this.#targets(old, now), place: now });
	}

	#targets(old: string, now: string): Pick<Pair, 'old' | 'now'> {
		const { old: before, now: after } = this.#versions;
		return {
			old: { schema: before.$defs[old] ?? true, name: old },
			now: { schema: after.$defs[now] ?? true, name: now },
		};
	}

	/** A type with another name: clients of GraphQL write these names. */
	*#renamed({ place, ...pair }: Pair, old?: string, now?: string): Iterable<Difference> {
		if (old === now) return;
		const isObject = [formsOf(pair.old, this.#roots.old), formsOf(pair.now, this.#roots.now)]
			.flat()
			.some(({ type }) => type === 'object');
		if (!isObject) return;
		const text = `type name ${old ?? 'none'} → ${now ?? 'none'}`;
		yield { place, text, forward: 'fails', backward: 'fails', only: 'GraphQL' };
	}

	*#compareForms({ old, now, place }: Pair): Iterable<Difference> {
		const forms = { old: formsOf(old, this.#roots.old), now: formsOf(now, this.#roots.now) };
		// A schema may also contain itself as an alternative, such as beside `null`.
		if (this.#open.some((one) => one.old === old.schema && one.now === now.schema)) return;
		this.#open.push({ old: old.schema, now: now.schema });
		const found = [...this.#compareValues(forms, place)];
		this.#open.pop();
		yield* found;
		const here = found.filter((one) => one.place === place && one.only === undefined);
		yield* changedKinds(forms, here, place);
		for (const text of changedEncoding(forms.old[0], forms.now[0])) {
			yield { place, text, forward: 'fails', backward: 'fails', only: 'gRPC' };
		}
	}

	*#compareValues(
		forms: { readonly old: readonly Form[]; readonly now: readonly Form[] },
		place: string,
	): Iterable<Difference> {
		const partners = partnersOf(forms.old, forms.now);
		for (const [one, other] of partners) yield* this.#compareForm(one, other, place);
		const lost = forms.old.filter((form) => !partners.has(form));
		const taken = new Set(partners.values());
		const gained = forms.now.filter((form) => !taken.has(form));
		const forward = lost.map(
			(form) => [form, this.#fitOfAny([form], forms.now, 'forward')] as const,
		);
		const backward = gained.map(
			(form) => [form, this.#fitOfAny(forms.old, [form], 'backward')] as const,
		);
		const misfits = [...forward, ...backward].filter(([, fit]) => fit !== 'fits');
		if (misfits.length === 0) return;
		const show = (all: readonly Form[]): string => all.map(describeForm).join(' | ') || 'nothing';
		const changes = [
			...(lost.length > 0 && gained.length > 0 ? [`${show(lost)} → ${show(gained)}`] : []),
			...(lost.length === 0 ? [`also allows ${show(gained)}`] : []),
			...(gained.length === 0 ? [`no longer allows ${show(lost)}`] : []),
		];
		yield {
			place,
			text: changes.join(),
			forward: worstOf(forward.map(([, fit]) => fit)),
			backward: worstOf(backward.map(([, fit]) => fit)),
		};
	}

	/** Whether the values of one form are taken by any form of the other version. */
	#fitOfAny(old: readonly Form[], now: readonly Form[], direction: 'forward' | 'backward'): Fit {
		const fits = old.flatMap((one) => now.map((other) => this.#fitOf(one, other, direction)));
		if (fits.includes('fits')) return 'fits';
		return fits.includes('unknown') ? 'unknown' : 'fails';
	}

	#fitOf(old: Form, now: Form, direction: 'forward' | 'backward'): Fit {
		if (this.#depth >= DEPTH_MAX) return 'unknown';
		const inner = new Comparison(this.#versions, this.#depth + 1);
		const found = [...inner.#compareForm(old, now, '')];
		for (let next = inner.#waiting.pop(); next !== undefined; next = inner.#waiting.pop()) {
			found.push(...inner.#compare(next));
		}
		return worstOf(found.filter(({ only }) => only === undefined).map((one) => one[direction]));
	}

	*#compareForm(old: Form, now: Form, place: string): Iterable<Difference> {
		if (old.type === 'constant' || now.type === 'constant') {
			const forward = old.type === 'constant' ? constantFits(old.node.const, now) : 'fails';
			const backward = now.type === 'constant' ? constantFits(now.node.const, old) : 'fails';
			if (forward !== 'fits' || backward !== 'fits') {
				yield { place, text: `${describeForm(old)} → ${describeForm(now)}`, forward, backward };
			}
			return;
		}
		if (old.type !== now.type) {
			yield { place, text: `${old.type} → ${now.type}`, ...changedType(old.type, now.type) };
			if (!isNumeric(old) || !isNumeric(now)) return;
		}
		const ofFile = changedFileRules(old, now);
		for (const change of ofFile ?? changedRules(old, now)) yield { place, ...change };
		if (ofFile !== undefined) return;
		yield* this.#compareLists(old, now, 'allOf', place);
		if (old.type === 'array') yield* this.#compareItems(old, now, place);
		if (old.type === 'object') yield* this.#compareFields(old, now, place);
	}

	*#compareLists(old: Form, now: Form, keyword: string, place: string): Iterable<Difference> {
		const before = (old.node[keyword] ?? []) as readonly unknown[];
		const after = (now.node[keyword] ?? []) as readonly unknown[];
		if (before.length !== after.length) {
			const text = `${keyword} of ${before.length} → ${after.length}`;
			yield { place, text, forward: 'unknown', backward: 'unknown' };
			return;
		}
		for (const [index, schema] of before.entries()) {
			const pair = {
				old: { schema, name: old.name },
				now: { schema: after[index], name: now.name },
			};
			yield* this.#compare({ ...pair, place });
		}
	}

	*#compareItems(old: Form, now: Form, place: string): Iterable<Difference> {
		yield* this.#compareLists(old, now, 'prefixItems', place);
		yield* this.#compare({
			old: { schema: old.node.items ?? true, name: old.name },
			now: { schema: now.node.items ?? true, name: now.name },
			place: `${place}[]`,
		});
	}

	*#compareFields(old: Form, now: Form, place: string): Iterable<Difference> {
		const [before, after] = [new Fields(old), new Fields(now)];
		yield* changedNumbers(this.#versions, { old, now }, place);
		for (const field of new Set([...before.names, ...after.names])) {
			const at = `${place}.${field}`;
			if (before.names.has(field) && after.names.has(field)) {
				if (!before.isRequired(field) && !after.isRequired(field))
					yield* changedDefault(before.schemaOf(field), after.schemaOf(field), at);
				yield* changedPresence(before.isRequired(field), after.isRequired(field), at);
				yield* this.#compare({ old: before.locate(field), now: after.locate(field), place: at });
			} else if (after.names.has(field)) {
				yield { place: at, ...this.#onlyIn(after, before, field, 'backward') };
			} else {
				yield { place: at, ...this.#onlyIn(before, after, field, 'forward') };
			}
		}
		yield* this.#compareRest(before, after, place);
	}

	/** Evaluates a field that only one version names. */
	#onlyIn(
		has: Fields,
		lacks: Fields,
		field: string,
		direction: 'forward' | 'backward',
	): RuleChange {
		const isNew = direction === 'backward';
		const isRequired = has.isRequired(field);
		const text = isNew ? `is new, ${isRequired ? 'required' : 'optional'}` : 'is gone';
		// Values of the version with the field, where the other one is expected.
		let there: Fit = lacks.isStrict ? 'fails' : 'drops';
		// Values of the version without it, which may have had a field of that name among the further ones.
		let back: Fit = isRequired ? 'lacks' : 'omits';
		if (lacks.rest !== undefined) {
			const pair = isNew
				? { old: lacks.locateRest(), now: has.locate(field) }
				: { old: has.locate(field), now: lacks.locateRest() };
			const found = new Comparison(this.#versions, this.#depth + 1).run({ ...pair, place: '' });
			const values = found.filter(({ only }) => only === undefined);
			there = worstOf(values.map((one) => one[direction]));
			const further = worstOf(values.map((one) => one[isNew ? 'forward' : 'backward']));
			back = isRequired ? 'lacks' : further;
		}
		return isNew
			? { text, forward: back, backward: there }
			: { text, forward: there, backward: back };
	}

	/** Compares the fields that a schema does not name. */
	*#compareRest(before: Fields, after: Fields, place: string): Iterable<Difference> {
		const at = `${place}.*`;
		if (!before.isStrict && after.isStrict) {
			// The gateway always rejected them, and a service may have sent them without knowing.
			const text = 'unknown fields are now rejected';
			yield { place: at, text, forward: 'unknown', backward: 'fits', only: 'services' };
		}
		if (before.rest !== undefined && after.rest !== undefined) {
			const names = { old: before.locateNames(), now: after.locateNames() };
			yield* this.#compare({ ...names, place: `${at} (names)` });
			yield* this.#compare({ old: before.locateRest(), now: after.locateRest(), place: at });
		} else if (after.rest !== undefined) {
			const backward = before.isStrict ? 'fails' : 'drops';
			yield { place: at, text: 'further fields are allowed', forward: 'fits', backward };
		} else if (before.rest !== undefined) {
			const forward = after.isStrict ? 'fails' : 'drops';
			yield { place: at, text: 'further fields are not allowed', forward, backward: 'fits' };
		}
	}
}

/** The fields of an object, as one version of a schema describes them. */
class Fields {
	readonly #form: Form;
	readonly #properties: Readonly<Record<string, unknown>>;
	readonly #required: ReadonlySet<string>;
	readonly names: ReadonlySet<string>;
	/** The schema of the fields without a name here; `undefined` when there are none. */
	readonly rest: unknown;
	/** Whether unknown fields are rejected, and not dropped. */
	readonly isStrict: boolean;

	constructor(form: Form) {
		const { properties, required = [], additionalProperties: rest } = form.node;
		this.#form = form;
		this.#properties = (properties ?? {}) as JsonSchema;
		this.#required = new Set(required as readonly string[]);
		this.names = new Set([...Object.keys(this.#properties), ...this.#required]);
		this.isStrict = rest === false;
		this.rest = rest === false ? undefined : (rest ?? (properties === undefined ? {} : undefined));
	}

	isRequired(field: string): boolean {
		return this.#required.has(field);
	}

	schemaOf(field: string): unknown {
		return Object.hasOwn(this.#properties, field) ? this.#properties[field] : (this.rest ?? {});
	}

	locate(field: string): LocatedSchema {
		return { schema: this.schemaOf(field), name: `${this.#form.name}.${field}` };
	}

	locateRest(): LocatedSchema {
		return { schema: this.rest, name: this.#form.name };
	}

	locateNames(): LocatedSchema {
		return { schema: this.#form.node.propertyNames ?? { type: 'string' }, name: this.#form.name };
	}
}

function referenceOf({ schema }: LocatedSchema): string | undefined {
	const reference = (schema as JsonSchema | undefined)?.$ref;
	return typeof reference === 'string' ? nameIn(reference) : undefined;
}

/** The name that an author gave to a schema; generated names have a dot. */
function typeName(name: string | undefined): string | undefined {
	return name?.includes('.') ? undefined : name;
}

/** Finds for each old form the new version of it: the one with the same label, if there is only one. */
function partnersOf(old: readonly Form[], now: readonly Form[]): ReadonlyMap<Form, Form> {
	if (old.length === 1 && now.length === 1) return new Map([[old[0] as Form, now[0] as Form]]);
	const before = Map.groupBy(old, labelOf);
	const after = Map.groupBy(now, labelOf);
	const partners = new Map<Form, Form>();
	for (const [label, forms] of before) {
		const others = after.get(label) ?? [];
		if (forms.length !== others.length) continue;
		for (const [index, form] of forms.entries()) partners.set(form, others[index] as Form);
	}
	return partners;
}

function isNumeric({ type }: Form): boolean {
	return type === 'integer' || type === 'number';
}

function changedType(old: string, now: string): Pick<Difference, 'forward' | 'backward'> {
	const widens = (from: string, to: string): Fit =>
		to === 'anything' || (from === 'integer' && to === 'number') ? 'fits' : 'fails';
	return { forward: widens(old, now), backward: widens(now, old) };
}

function* changedPresence(old: boolean, now: boolean, place: string): Iterable<Difference> {
	if (old === now) return;
	yield now
		? { place, text: 'is required now', forward: 'lacks', backward: 'fits' }
		: { place, text: 'is optional now', forward: 'fits', backward: 'lacks' };
}

/** A default is not stored, so it decides about every value that omits its field. */
function* changedDefault(old: unknown, now: unknown, place: string): Iterable<Difference> {
	const [before, after] = [old, now].map((schema) => (schema as JsonSchema | undefined)?.default);
	const [left, right] = [JSON.stringify(before) ?? 'none', JSON.stringify(after) ?? 'none'];
	if (left === right) return;
	const text = `default ${left} → ${right}`;
	yield { place, text, forward: 'fits', backward: 'fits', changesMeaning: true };
}

/**
 * A value that a protocol encodes in another way although its JSON fits.
 *
 * @param here What is different anyway: it says enough where the JSON does not fit.
 */
function* changedKinds(
	{ old, now }: { readonly old: readonly Form[]; readonly now: readonly Form[] },
	here: readonly Difference[],
	place: string,
): Iterable<Difference> {
	const [before, after] = [protocolKind(old), protocolKind(now)];
	const describe = (direction: 'forward' | 'backward'): Fit =>
		worstOf(here.map((one) => one[direction])) === 'fits' ? 'fails' : 'fits';
	for (const only of ['GraphQL', 'gRPC'] as const) {
		if (before[only] === after[only]) continue;
		const text = `${only} type ${before[only]} → ${after[only]}`;
		// GraphQL returns JSON, of which a query names the fields; only its variables have exact types.
		const isSelected = [before, after].some(({ GraphQL }) => GraphQL === 'object');
		const backward = only === 'gRPC' || isSelected ? describe('backward') : 'fits';
		yield { place, text, forward: describe('forward'), backward, only };
	}
}

/** Fields with another number, which happens when an object gets another name or a lock was edited. */
function* changedNumbers(
	{ old, now }: Versions,
	forms: { readonly old: Form; readonly now: Form },
	place: string,
): Iterable<Difference> {
	const before = numbersIn(old, forms.old);
	const owners = new Map([...before].map(([field, number]) => [number, field]));
	for (const [field, number] of numbersIn(now, forms.now)) {
		const owner = owners.get(number);
		const earlier = before.get(field);
		if (owner === field || (owner === undefined && earlier === undefined)) continue;
		const text =
			earlier === undefined
				? `has the number ${number} of ${owner}`
				: `number ${earlier} → ${number}`;
		yield { place: `${place}.${field}`, text, forward: 'fails', backward: 'fails', only: 'gRPC' };
	}
}

function numbersIn({ fields }: Versions['old'], { node, name }: Form): ReadonlyMap<string, number> {
	const declared = declaredNumbersOf(node);
	return declared.size > 0 ? declared : numbersOf(fields[name] ?? []);
}

/** Compares the types that schemas of `flotilla/protobuf` declare. */
function* changedEncoding(old: Form | undefined, now: Form | undefined): Iterable<string> {
	const [before, after] = [protobufAnnotationsOf(old?.node), protobufAnnotationsOf(now?.node)];
	for (const part of ['type', 'key'] as const) {
		const [left, right] = [before, after].map((one) => one[`x-protobuf-${part}`] ?? 'default');
		if (left !== right) yield `protobuf ${part} ${left} → ${right}`;
	}
	for (const [name, number] of Object.entries(before['x-protobuf-enum']?.values ?? {})) {
		const changed = after['x-protobuf-enum']?.values[name];
		if (changed !== number) yield `number of ${name} ${number} → ${changed ?? 'none'}`;
	}
}
