import { FlotillaError } from 'flotilla';
import type { Operation } from 'flotilla/gateway';
import { fixedLimits } from '../limits.ts';
import type {
	Admission,
	GatewayRequest,
	OperationPipeline,
} from '../pipeline/operation-pipeline.ts';
import { ResponseSize } from './response-size.ts';

/** The calls that one request of GraphQL makes. */
export class RequestCalls {
	readonly size: ResponseSize;
	readonly #valuesMax: number;
	readonly #pipeline: OperationPipeline;
	readonly #request: GatewayRequest;
	/** The results of queries, by address and input. */
	readonly #responses = new Map<string, Promise<unknown>>();
	/** The permissions to ask the queries of links. */
	readonly #admissions = new Map<Operation, Promise<Admission>>();
	#linked = 0;

	constructor(pipeline: OperationPipeline, request: GatewayRequest, valuesMax: number) {
		this.size = new ResponseSize(valuesMax);
		this.#valuesMax = valuesMax;
		this.#pipeline = pipeline;
		this.#request = request;
	}

	/** Asks a query that the client names. */
	query(operation: Operation, input: unknown): Promise<unknown> {
		return this.#once(operation, input, async () => {
			const admission = await this.#pipeline.admit(operation, this.#request);
			return this.#pipeline.invoke(operation, input, admission);
		});
	}

	/** Asks a query that a link needs. All calls of one link are admitted together. */
	linked(operation: Operation, input: unknown): Promise<unknown> {
		return this.#once(operation, input, async () => {
			if (++this.#linked > fixedLimits.graphqlLinks) {
				const message = `The request needs more than ${fixedLimits.graphqlLinks} queries for its links.`;
				throw new FlotillaError('FLOTILLA_QUERY_TOO_LARGE', message);
			}
			let admission = this.#admissions.get(operation);
			if (admission === undefined) {
				admission = this.#pipeline.admit(operation, this.#request);
				this.#admissions.set(operation, admission);
			}
			return this.#pipeline.invoke(operation, input, await admission);
		});
	}

	/**
	 * Sends a command.
	 *
	 * @param name The name of its field in the response. With the key of the request, it makes the key of the command.
	 */
	async command(operation: Operation, input: unknown, name: string): Promise<unknown> {
		// Queries below its result must see what it has changed.
		this.#responses.clear();
		const { idempotencyKey: key } = this.#request;
		const request = { ...this.#request, idempotencyKey: key && `${key}/${name}` };
		const admission = await this.#pipeline.admit(operation, request);
		return this.#pipeline.invoke(operation, input, admission);
	}

	/** Opens a streaming result. */
	async stream(operation: Operation, input: unknown): Promise<AsyncIterable<unknown>> {
		const admission = await this.#pipeline.admit(operation, this.#request);
		return this.#pipeline.stream(operation, input, admission);
	}

	/** The calls for the next event of a subscription, which queries everything again. */
	fresh(): RequestCalls {
		return new RequestCalls(this.#pipeline, this.#request, this.#valuesMax);
	}

	#once({ address }: Operation, input: unknown, ask: () => Promise<unknown>): Promise<unknown> {
		const question = `${address} ${JSON.stringify(input)}`;
		let response = this.#responses.get(question);
		if (response === undefined) {
			response = ask();
			this.#responses.set(question, response);
		}
		return response;
	}
}
