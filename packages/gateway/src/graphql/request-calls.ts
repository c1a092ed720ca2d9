import type { Operation } from 'flotilla/internal';
import type { Batching } from '../graphql-link.ts';
import { fixedLimits } from '../limits.ts';
import type {
	Admission,
	GatewayRequest,
	OperationPipeline,
} from '../pipeline/operation-pipeline.ts';
import { LinkBatches } from './link-batches.ts';
import { prices } from './prices.ts';
import type { RequestCost } from './request-cost.ts';

/** The calls that one request of GraphQL makes, or one event of a subscription. Each adds its input and result to the cost. */
export class RequestCalls {
	readonly cost: RequestCost;
	readonly #pipeline: OperationPipeline;
	readonly #request: GatewayRequest;
	/** The results of queries, by address and input. */
	readonly #responses = new Map<string, Promise<unknown>>();
	/** The permissions to ask the queries of links. */
	#admissions: Map<Operation, Promise<Admission>> | undefined;
	#batches: Map<Batching, LinkBatches> | undefined;
	#inFlight = 0;
	/** The calls that wait for one in flight to end. */
	readonly #waiting: (() => void)[] = [];

	constructor(pipeline: OperationPipeline, request: GatewayRequest, cost: RequestCost) {
		this.cost = cost;
		this.#pipeline = pipeline;
		this.#request = request;
	}

	/** Asks a query that the client names. */
	query(operation: Operation, input: unknown): Promise<unknown> {
		this.cost.add(prices.operation);
		return this.#once(operation, input, () => this.#pipeline.admit(operation, this.#request));
	}

	/** Asks a query that a link needs. All links to one query are admitted together. */
	linked(operation: Operation, input: unknown): Promise<unknown> {
		this.cost.add(prices.link);
		return this.#once(operation, input, () => {
			this.cost.add(prices.linkCall);
			this.#admissions ??= new Map();
			const admission =
				this.#admissions.get(operation) ?? this.#pipeline.admit(operation, this.#request);
			this.#admissions.set(operation, admission);
			return admission;
		});
	}

	/** Finds the item with a key. The keys of one level share their calls. */
	batched(operation: Operation, batching: Batching, key: unknown): Promise<unknown> {
		this.cost.add(prices.link);
		this.#batches ??= new Map();
		let batches = this.#batches.get(batching);
		if (batches === undefined) {
			batches = new LinkBatches(batching, (input) => this.linked(operation, input));
			this.#batches.set(batching, batches);
		}
		return batches.load(key);
	}

	/**
	 * Sends a command.
	 *
	 * @param name The name of its field in the response. With the key of the request, it makes the key of the command.
	 */
	command(operation: Operation, input: unknown, name: string): Promise<unknown> {
		this.cost.add(prices.operation);
		// Queries below its result must see what it has changed.
		this.#responses.clear();
		this.#batches = undefined;
		const { idempotencyKey: key } = this.#request;
		const request = { ...this.#request, idempotencyKey: key && `${key}/${name}` };
		this.cost.effect = 'unknown';
		return this.#call(operation, input, () => this.#pipeline.admit(operation, request));
	}

	/** Opens a streaming result. */
	async stream(operation: Operation, input: unknown): Promise<AsyncIterableIterator<unknown>> {
		const admission = await this.#pipeline.admit(operation, this.#request);
		return this.#pipeline.stream(operation, input, admission);
	}

	#once(operation: Operation, input: unknown, admit: () => Promise<Admission>): Promise<unknown> {
		const question = `${operation.address} ${JSON.stringify(input)}`;
		let response = this.#responses.get(question);
		if (response === undefined) {
			response = this.#call(operation, input, admit);
			this.#responses.set(question, response);
		}
		return response;
	}

	async #call(
		operation: Operation,
		input: unknown,
		admit: () => Promise<Admission>,
	): Promise<unknown> {
		if (this.#inFlight < fixedLimits.graphqlCallsInFlight) this.#inFlight++;
		else await new Promise<void>((resolve) => this.#waiting.push(resolve));
		try {
			// The request may have cost too much while this call waited.
			this.cost.add(0);
			const result = await this.#pipeline.invoke(operation, input, await admit());
			this.cost.addValue(result);
			return result;
		} finally {
			const next = this.#waiting.shift();
			if (next === undefined) this.#inFlight--;
			else next();
		}
	}
}
