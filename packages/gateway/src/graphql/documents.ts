import { type DocumentNode, GraphQLError, type GraphQLSchema, parse, validate } from 'graphql';
import { fixedLimits } from '../limits.ts';
import { rejectLarge, rejectLong } from './query-size.ts';

/** A document that can be executed, or what is wrong with it. */
export type Prepared =
	| { readonly document: DocumentNode; readonly errors?: undefined }
	| { readonly errors: readonly GraphQLError[] };

/**
 * Parses and validates documents. Keeps the latest valid ones: clients send the same few again and again, and the
 * validation costs more than executing most of them.
 */
export class Documents {
	readonly #schema: GraphQLSchema;
	/** By text, the latest one last. */
	readonly #kept = new Map<string, Prepared>();
	#length = 0;

	constructor(schema: GraphQLSchema) {
		this.#schema = schema;
	}

	prepare(text: string): Prepared {
		const kept = this.#kept.get(text);
		const prepared = kept ?? this.#validated(text);
		if (kept !== undefined) this.#drop(text);
		if (prepared.errors === undefined) this.#keep(text, prepared);
		return prepared;
	}

	#validated(text: string): Prepared {
		try {
			rejectLong(text);
			const document = parse(text);
			rejectLarge(document);
			const errors = validate(this.#schema, document, undefined, { maxErrors: 10 });
			return errors.length > 0 ? { errors } : { document };
		} catch (error) {
			if (error instanceof GraphQLError) return { errors: [error] };
			return { errors: [new GraphQLError('', { originalError: error as Error })] };
		}
	}

	#keep(text: string, prepared: Prepared): void {
		this.#kept.set(text, prepared);
		this.#length += text.length;
		while (this.#length > fixedLimits.graphqlLengthKept) {
			const [oldest = ''] = this.#kept.keys();
			this.#drop(oldest);
		}
	}

	#drop(text: string): void {
		this.#kept.delete(text);
		this.#length -= text.length;
	}
}
