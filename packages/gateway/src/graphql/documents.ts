import { InFlight } from 'flotilla/internal';
import {
	GraphQLError,
	type GraphQLSchema,
	Kind,
	NoSchemaIntrospectionCustomRule,
	parse,
	specifiedRules,
	type ValidationRule,
	validate,
} from 'graphql';
import { fixedLimits } from '../limits.ts';
import { countTokens, sizeOf, validationCost } from './document-cost.ts';
import { OperationPlan } from './operation-plan.ts';
import { prices } from './prices.ts';
import type { RequestCost } from './request-cost.ts';
import { rejectRoundedLiterals } from './scalars.ts';

/** The operations of a valid document, or what is wrong with it. */
export type Prepared =
	| { readonly operations: readonly OperationPlan[]; readonly errors?: undefined }
	| { readonly errors: readonly unknown[] };

interface Kept {
	readonly text: string;
	readonly operations: readonly OperationPlan[];
	/** Its characters, and the fields of its plans. */
	readonly size: number;
	/** Whether a request has used it since it was last due to be dropped. */
	isUsed: boolean;
}

/** Parses, validates and plans documents. Keeps the valid ones that are in use: clients send the same few again and again. */
export class Documents {
	/** Without introspection, "Did you mean" would reveal the schema name by name. */
	readonly options: { readonly hideSuggestions: boolean };
	readonly #schema: GraphQLSchema;
	readonly #rules: readonly ValidationRule[];
	/** By text. A hit changes no entry (second-chance replacement). */
	readonly #kept = new InFlight<string, Kept>();
	#size = 0;

	constructor(schema: GraphQLSchema, { introspection }: { readonly introspection: boolean }) {
		this.options = { hideSuggestions: !introspection };
		this.#schema = schema;
		this.#rules = [...specifiedRules, ...(introspection ? [] : [NoSchemaIntrospectionCustomRule])];
	}

	/** @param cost Pays for each step before it is taken. */
	prepare(text: string, cost: RequestCost): Prepared {
		const kept = this.#kept.get(text);
		if (kept !== undefined) {
			kept.isUsed = true;
			return kept;
		}
		try {
			return this.#compile(text, cost);
		} catch (error) {
			return { errors: [error] };
		}
	}

	#compile(text: string, cost: RequestCost): Prepared {
		const tokens = countTokens(text);
		cost.add(tokens * prices.token + text.length * prices.character);
		const document = parse(text);
		rejectRoundedLiterals(document);
		const size = sizeOf(document);
		cost.add(validationCost(tokens, size));
		const errors = validate(this.#schema, document, this.#rules, {
			maxErrors: 10,
			...this.options,
		});
		if (errors.length > 0) return { errors };
		const operations = document.definitions
			.filter((definition) => definition.kind === Kind.OPERATION_DEFINITION)
			.map((definition) => new OperationPlan(this.#schema, document, definition));
		const variants = Math.max(...operations.map((operation) => operation.variantsMax));
		const kept = {
			text,
			operations,
			size: text.length + variants * size.selections,
			isUsed: false,
		};
		this.#keep(kept);
		return kept;
	}

	#keep(kept: Kept): void {
		this.#kept.set(kept.text, kept);
		this.#size += kept.size;
		while (this.#size > fixedLimits.graphqlKeptSize) {
			const oldest = this.#kept.oldest as Kept;
			this.#kept.delete(oldest.text);
			if (oldest.isUsed) this.#kept.set(oldest.text, oldest);
			else this.#size -= oldest.size;
			oldest.isUsed = false;
		}
	}
}

/** Finds the operation that a request names, or the only one. Returns an error if there is none. */
export function operationNamed(
	operations: readonly OperationPlan[],
	name: string | undefined,
): OperationPlan | GraphQLError {
	if (name !== undefined) {
		const named = operations.find((operation) => operation.name === name);
		return named ?? new GraphQLError(`Unknown operation named "${name}".`);
	}
	if (operations.length === 1) return operations[0] as OperationPlan;
	return new GraphQLError('Must provide operation name if query contains multiple operations.');
}
