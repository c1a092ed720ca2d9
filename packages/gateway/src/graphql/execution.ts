import { type FieldNode, getArgumentValues, OperationTypeNode } from 'graphql';
import type { BoundOperation } from './operation-plan.ts';
import { prices } from './prices.ts';
import type { RequestCost } from './request-cost.ts';
import type { FieldPlan, SelectionPlan, ValuePlan } from './selection-plan.ts';

/** The context that resolvers get. */
export interface ExecutionContext {
	readonly cost: RequestCost;
}

/** An error, and its place if it concerns a field. */
export interface Failure {
	readonly cause: unknown;
	readonly nodes?: readonly FieldNode[];
	readonly path?: readonly (string | number)[];
}

/** The result of a request. It has no `data` if the request was rejected before its execution. */
export interface Outcome {
	readonly data?: Fields | null;
	readonly failures: readonly Failure[];
}

type Fields = Record<string, unknown>;

/** The place of a value in the response, from its end. */
interface Path {
	readonly parent: Path | undefined;
	readonly key: string | number;
}

/** A field that waits for its call. */
interface Call {
	readonly field: FieldPlan;
	readonly source: unknown;
	/** The object of the response that gets the value. */
	readonly target: Fields;
	readonly parent: Path | undefined;
}

/** Stands for a value that has failed. It rises to the nearest place that may be `null`. */
const failed = Symbol('failed');
const noArguments = Object.freeze({});

/**
 * Runs an operation by its plan, level by level: all calls of one level begin in the same turn, so that links can share them.
 * The fields of a mutation run one after another, each with its links. Never rejects.
 *
 * @param source The value for the fields at the root: the event of a subscription.
 * @see https://spec.graphql.org/September2025/#sec-Execution
 */
export function execute(
	operation: BoundOperation,
	context: ExecutionContext,
	source?: unknown,
): Promise<Outcome> {
	return new Execution(operation, context).run(source);
}

/** The arguments of a field. Throws a `GraphQLError` if a variable does not fit. */
export function argumentsOf(
	{ definition, nodes }: FieldPlan,
	{ variables }: BoundOperation,
): Readonly<Fields> {
	if (definition.args.length === 0) return noArguments;
	return getArgumentValues(definition, nodes[0] as FieldNode, variables);
}

class Execution {
	readonly #operation: BoundOperation;
	readonly #context: ExecutionContext;
	readonly #cost: RequestCost;
	readonly #failures: Failure[] = [];
	#hasReportedCost = false;
	/** The calls of the next level. */
	#calls: Call[] = [];

	constructor(operation: BoundOperation, context: ExecutionContext) {
		this.#operation = operation;
		this.#context = context;
		this.#cost = context.cost;
	}

	async run(source: unknown): Promise<Outcome> {
		const { root, type } = this.#operation;
		const data = this.#root(root, source);
		if (data === failed) return { data: null, failures: this.#failures };
		const first = this.#calls;
		const groups = type === OperationTypeNode.MUTATION ? first.map((call) => [call]) : [first];
		for (const group of groups) {
			for (let level = group; level.length > 0; level = this.#calls) {
				this.#calls = [];
				await this.#runLevel(level);
			}
		}
		return { data, failures: this.#failures };
	}

	#root(selection: SelectionPlan, source: unknown): Fields | typeof failed {
		try {
			return this.#object(selection, source);
		} catch (error) {
			return this.#fail(error);
		}
	}

	#runLevel(level: readonly Call[]): Promise<void> {
		return new Promise((resolve) => {
			let open = level.length;
			for (const { field, source, target, parent } of level) {
				const settle = (value: unknown): void => {
					target[field.key] = value === failed ? null : value;
					if (--open === 0) resolve();
				};
				const fail = (error: unknown): void =>
					settle(this.#fail(error, field, { parent, key: field.key }));
				try {
					Promise.resolve(this.#resolve(field, source)).then(
						(value) => settle(this.#value(field.value, value, field, parent, field.key)),
						fail,
					);
				} catch (error) {
					fail(error);
				}
			}
		});
	}

	#object(selection: SelectionPlan, source: unknown, path?: Path): Fields | typeof failed {
		const target: Fields = {};
		for (const field of selection.fields) {
			// Even a field that stays null takes its name's room in the response.
			this.#cost.add(field.cost);
			let value: unknown = null;
			if (field.isCall) this.#calls.push({ field, source, target, parent: path });
			else value = this.#field(field, source, path);
			if (value === failed) return failed;
			// An assignment would set the prototype.
			if (field.key === '__proto__') Object.defineProperty(target, field.key, plainProperty);
			target[field.key] = value;
		}
		return target;
	}

	#field(field: FieldPlan, source: unknown, parent: Path | undefined): unknown {
		try {
			return this.#value(field.value, this.#resolve(field, source), field, parent, field.key);
		} catch (error) {
			this.#fail(error, field, { parent, key: field.key });
			return field.value.isRequired ? failed : null;
		}
	}

	#resolve(field: FieldPlan, source: unknown): unknown {
		const { resolve, name } = field.definition;
		if (resolve !== undefined) {
			return resolve(source, argumentsOf(field, this.#operation), this.#context, field.info);
		}
		const value = (source as Fields)[name];
		// An absent field may have the name of an inherited method, such as `constructor`.
		return typeof value === 'function' ? undefined : value;
	}

	/** Returns the value for the response, or `failed` if it has none and must not be `null`. Never throws. */
	#value(
		plan: ValuePlan,
		value: unknown,
		field: FieldPlan,
		parent: Path | undefined,
		key: string | number,
	): unknown {
		const callsBefore = this.#calls.length;
		let result: unknown;
		try {
			if (value === null || value === undefined) result = absent(plan, field);
			else if (plan.kind === 'leaf') result = this.#leaf(plan.type.coerceOutputValue(value));
			else if (plan.kind === 'list') result = this.#list(plan.item, value, field, { parent, key });
			else result = this.#object(plan.selectionOf(value), value, { parent, key });
		} catch (error) {
			result = this.#fail(error, field, { parent, key });
		}
		if (result !== failed) return result;
		// The links below a lost value are not needed.
		this.#calls.length = callsBefore;
		return plan.isRequired ? failed : null;
	}

	#leaf(value: unknown): unknown {
		if (typeof value === 'string') this.#cost.add(value.length * prices.character);
		else if (typeof value === 'object') this.#cost.addValue(value);
		return value;
	}

	#list(item: ValuePlan, list: unknown, field: FieldPlan, path: Path): unknown {
		if (!Array.isArray(list)) throw new TypeError(`The value of ${field.definition} is no list.`);
		this.#cost.add(list.length * prices.value);
		const results: unknown[] = [];
		for (let index = 0; index < list.length; index++) {
			const result = this.#value(item, list[index], field, path, index);
			if (result === failed || this.#hasReportedCost) return failed;
			results.push(result);
		}
		return results;
	}

	/** Records an error. Once the request has cost too much, that is its last error. */
	#fail(error: unknown, field?: FieldPlan, place?: Path): typeof failed {
		if (this.#hasReportedCost) return failed;
		const path: (string | number)[] = [];
		for (let step = place; step !== undefined; step = step.parent) path.unshift(step.key);
		let cause = error;
		try {
			this.#cost.add(prices.error);
			this.#cost.addValue(path);
		} catch (rejection) {
			this.#hasReportedCost = true;
			cause = rejection;
		}
		this.#failures.push(field === undefined ? { cause } : { cause, nodes: field.nodes, path });
		return failed;
	}
}

const plainProperty = { enumerable: true, writable: true };

function absent({ isRequired }: ValuePlan, { definition }: FieldPlan): null {
	if (isRequired) throw new TypeError(`A value of ${definition} is missing.`);
	return null;
}
