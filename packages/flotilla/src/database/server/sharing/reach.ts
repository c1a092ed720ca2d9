import type { QualifiedName } from '../../../sql/cursor.ts';
import type { Access, FunctionCall, References, TableUse } from '../../../sql/description.ts';
import { isReserved } from '../../../sql/keywords.ts';
import { referencesOf } from '../../../sql/stored-code.ts';
import {
	type CatalogueObject,
	FIRST_USER_ID,
	type ObjectKind,
	type ObjectName,
	type Part,
} from './catalogue-queries.ts';
import {
	type Hazard,
	hazardOfFunction,
	isKnownByName,
	isPlatformFunction,
	isSystemColumn,
	mayMeanNow,
} from './hazards.ts';

/** A hazard, and where it is. */
export interface Obstacle {
	readonly hazard: Hazard;
	/** In words: `now() in the default of orders.created_at`. */
	readonly object: string;
}

/** All that a statement can reach through the schema. */
export interface Reach {
	readonly obstacles: Obstacle[];
	/** The objects on whose definitions this rests. */
	readonly objects: Set<CatalogueObject>;
	/** The names that must be looked up before this is complete. */
	readonly missing: ObjectName[];
}

/** Returns the objects that a name may mean; `undefined` if it was not looked up. */
export type KnownObjects = (name: ObjectName) => readonly CatalogueObject[] | undefined;

/** Follows the names of a statement through defaults, triggers, rules, policies, views, types and functions. Pure. */
export function reachOf(references: References, label: string, known: KnownObjects): Reach {
	const walk = new Walk(known);
	walk.code(references, { label, isOnAnyPath: false });
	return walk.finish();
}

/** The code in which a name stands. */
interface Place {
	readonly label: string;
	readonly isOnAnyPath: boolean;
}

/** How an object is used. */
interface Use extends Pick<TableUse, 'access' | 'usesDefaults' | 'givenColumns'> {
	/** The columns that the code names. */
	readonly columns: readonly string[];
	/** Set for a function. */
	readonly call?: FunctionCall;
}

/** A value of a type is checked like one that is stored. */
const ofValue: Use = { access: 'insert', usesDefaults: true, givenColumns: [], columns: [] };

const parsedCode = new WeakMap<Part, References | undefined>();

class Walk {
	readonly #known: KnownObjects;
	readonly #reach: Reach = { obstacles: [], objects: new Set(), missing: [] };
	/** The ways in which each part was reached. Functions and foreign keys may run in circles. */
	readonly #seen = new Map<Part, Set<string>>();
	/** A list instead of recursion, because a chain of objects has no bound. */
	readonly #steps: (() => void)[] = [];

	constructor(known: KnownObjects) {
		this.#known = known;
	}

	finish(): Reach {
		for (const step of this.#steps) step();
		return this.#reach;
	}

	/** @param write Replaces the reads of tables, for a write to a view. */
	code(references: References, place: Place, write?: Access): void {
		const { tables, columns, functions, operators, types, strings } = references;
		const systemColumn = columns.find(isSystemColumn);
		if (systemColumn !== undefined) this.#note('transaction', `${systemColumn} in ${place.label}`);
		if (strings.some(mayMeanNow)) this.#note('time', `'now' in ${place.label}`);
		for (const table of tables) {
			if (isPlatformTable(table)) continue;
			this.#follow('relation', table, place, { ...table, columns });
			if (write !== undefined)
				this.#follow('relation', table, place, {
					...ofValue,
					access: write,
					usesDefaults: write !== 'delete',
				});
		}
		for (const call of functions) {
			if (!isPlatformFunction(call)) this.#follow('function', call, place, { ...ofValue, call });
		}
		for (const name of new Map(operators.map((one) => [`${one.schema} ${one.name}`, one])).values())
			this.#follow('operator', name, place, ofValue);
		for (const name of types) this.#follow('type', name, place, ofValue);
	}

	#follow(
		kind: ObjectKind,
		{ schema, name }: Omit<ObjectName, 'kind'>,
		place: Place,
		use: Use,
	): void {
		const wanted = { kind, schema: schema ?? (place.isOnAnyPath ? '*' : undefined), name };
		const objects = this.#known(wanted);
		if (objects === undefined) this.#reach.missing.push(wanted);
		else if (objects.length === 0) this.#absent(wanted, place, use);
		for (const object of objects ?? []) {
			const isBuiltIn = object.id < FIRST_USER_ID;
			if (!isBuiltIn) this.#reach.objects.add(object);
			const isOnAnyPath = place.isOnAnyPath || object.hasOwnPath;
			for (const part of object.parts) {
				if (part.isOpaque)
					this.#opaque(use.call ?? { schema, name, constants: [] }, isBuiltIn, place);
				else if (applies(part, use) && this.#isNew(part, `${use.access} ${isOnAnyPath}`))
					this.#steps.push(() => this.#part(part, use, { label: part.label, isOnAnyPath }));
			}
		}
	}

	/** The lookup omits the server's own operators, and a type that is missing may be a variable. */
	#absent({ kind, name }: ObjectName, place: Place, { call }: Use): void {
		if (call !== undefined && isKnownByName(call)) this.#opaque(call, true, place);
		else if (kind === 'relation' || kind === 'function')
			this.#note('unknown', `the unknown name ${name} in ${place.label}`);
	}

	#opaque(call: FunctionCall, isBuiltIn: boolean, place: Place): void {
		const hazard = hazardOfFunction(call, isBuiltIn);
		if (hazard !== undefined)
			this.#note(hazard, `${call.name}${isReserved(call.name) ? '' : '()'} in ${place.label}`);
	}

	#part(part: Part, use: Use, place: Place): void {
		const { hazard, target, code, form = 'expressions' } = part;
		if (hazard !== undefined) this.#note(hazard, part.label);
		if (target !== undefined) {
			// A partition gets the defaults of the table that the statement names.
			const { access = use.access, usesDefaults = false } = part;
			const next = target.kind === 'function' ? ofValue : { ...ofValue, access, usesDefaults };
			this.#follow(target.kind, target, place, next);
		}
		if (code === undefined) return;
		if (!parsedCode.has(part)) parsedCode.set(part, referencesOf(code, form));
		const references = parsedCode.get(part);
		if (references === undefined) this.#note('unknown', part.label);
		else
			this.code(
				references,
				place,
				part.passesWrites && use.access !== 'read' ? use.access : undefined,
			);
	}

	#isNew(part: Part, way: string): boolean {
		const ways = this.#seen.get(part) ?? new Set();
		if (ways.has(way)) return false;
		this.#seen.set(part, ways.add(way));
		return true;
	}

	#note(hazard: Hazard, object: string): void {
		const { obstacles } = this.#reach;
		if (!obstacles.some((one) => one.object === object)) obstacles.push({ hazard, object });
	}
}

function applies({ on, defaultOf, asColumn }: Part, use: Use): boolean {
	if (defaultOf !== undefined) return use.usesDefaults && !use.givenColumns.includes(defaultOf);
	if (asColumn !== undefined) return use.columns.includes(asColumn);
	return on?.includes(use.access) ?? true;
}

/** The platform's migrations give these nothing that depends on the transaction. Any other table is looked up. */
const PLATFORM_TABLES: ReadonlySet<string> = new Set(
	`applied attempts decisions epochs erased event_names job_lanes jobs leases lock_tokens log log_positions mentions
	migrations missed once parked persons readers saga_pieces saga_signals saga_steps saga_versions sagas schema_versions seals
	sessions shares signing_keys snapshots start_points streams subscriptions turn views`
		.split(/\s+/)
		.map((name) => `flotilla_${name}`),
);

export function isPlatformTable({ name }: QualifiedName): boolean {
	return PLATFORM_TABLES.has(name);
}
