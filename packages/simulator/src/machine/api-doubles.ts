import {
	type App,
	type Call,
	type CommandDefinition,
	type Contract,
	DeclaredError,
	type ExternalApi,
	FlotillaError,
	type InputOf,
	isDeclaredError,
	type OutputOf,
	type Schema,
	type Service,
	type StreamOf,
} from 'flotilla';
import {
	definitionOf,
	type ExternalClient,
	type ExternalRequest,
	errorMakers,
	isSafeToRepeat,
	type Operation,
	resourcesOf,
	withResources,
} from 'flotilla/internal';
import { simulatedResource } from './resource-doubles.ts';
import { originOf, type WebDoubles } from './web-doubles.ts';

type OperationsOf<C> =
	C extends Contract<string, infer D>
		? NonNullable<D['queries']> & NonNullable<D['commands']>
		: never;

/** The operations of the double of an external API. They get the input and the makers of declared errors. */
export type ApiHandlers<C> = {
	readonly [Name in keyof OperationsOf<C>]?: OperationsOf<C>[Name] extends infer D extends
		CommandDefinition
		? (
				input: D extends { readonly input: infer S extends Schema } ? OutputOf<S> : undefined,
				call: Pick<Call<D>, 'errors'>,
			) => ResultOf<D>
		: never;
};

type ResultOf<D> = D extends { readonly output: StreamOf<infer Item> }
	? AsyncIterable<InputOf<Item>>
	: D extends { readonly output: infer S extends Schema }
		? Promise<InputOf<S>> | InputOf<S>
		: unknown;

/** The same without types. */
export type AnyApiHandlers = Readonly<
	Record<string, ((input: unknown, call: object) => unknown) | undefined>
>;

/** A request on the simulated network. The first one of a stream opens it, and each further one pulls a value. */
interface Asked {
	readonly input?: unknown;
	readonly stream?: number | undefined;
}

interface Reply {
	readonly value?: unknown;
	readonly error?: { readonly code: string; readonly data: unknown };
	/** Absent at the end of a stream. */
	readonly stream?: number;
}

/**
 * Lets an app reach its external APIs and its resources over the simulated network. The deadlines, retries, breakers and
 * bulkheads of the APIs stay.
 */
export function withSimulatedApis(app: App): App {
	const simulated = (api: ExternalApi): ExternalApi => ({
		...api,
		// A simulation needs neither the URL nor the token.
		settings: { '~standard': { ...api.settings['~standard'], validate: (value) => ({ value }) } },
		open: async () => clientOf(api.contract),
	});
	const users = withResources(app, resourcesOf(app).map(simulatedResource));
	return { ...app, ...users, externalApis: app.externalApis.map(simulated) };
}

/** Lets the external services of an app send their calls to doubles. They get no events, and emit none. */
export function withSimulatedServers(app: App): App {
	if (!app.services.some(({ server }) => server)) return app;
	const simulated = (service: Service): Service => {
		const { server, settings } = service;
		if (server === undefined || settings === undefined) return service;
		return {
			...service,
			settings: { '~standard': { ...settings['~standard'], validate: (value) => ({ value }) } },
			migrations: [],
			database: undefined,
			implement: () => server.handlersThrough(clientOf(server.contract)),
		};
	};
	return { ...app, services: app.services.map(simulated) };
}

/** The contracts of the external APIs and servers of an app, as their doubles implement them. */
export function doubledContracts({ externalApis, services }: App): readonly Contract[] {
	const servers = services.flatMap(({ server }) => server ?? []);
	return [...externalApis, ...servers].map(({ contract }) => contract);
}

function clientOf(contract: Contract): ExternalClient {
	const ask = async (
		{ operation, headers, signal }: ExternalRequest,
		asked: Asked,
	): Promise<Reply> => {
		const response = await fetch(`${originOf(contract)}/${operation.name}`, {
			// The check of repeated effects looks at POST.
			method: isSafeToRepeat(contract, operation) ? 'PUT' : 'POST',
			headers,
			body: JSON.stringify(asked),
			signal,
		});
		const reply = (await response.json()) as Reply;
		if (reply.error === undefined) return reply;
		throw new DeclaredError(operation.address, reply.error.code, reply.error.data);
	};
	return {
		send: async (request) => (await ask(request, { input: request.input })).value,
		async *stream(request) {
			let reply = await ask(request, { input: request.input });
			while (reply.stream !== undefined) {
				yield reply.value;
				reply = await ask(request, { stream: reply.stream });
			}
		},
		close() {},
	};
}

/** @throws {TypeError} The contract lacks one of the operations. */
export function addApiDouble(
	doubles: WebDoubles,
	contract: Contract,
	handlers: AnyApiHandlers,
): void {
	const unknown = Object.keys(handlers).find((name) => !contract.operations.has(name));
	if (unknown !== undefined)
		throw new TypeError(`The contract '${contract.name}' has no operation '${unknown}'.`);
	const double = new ApiDouble(contract, handlers);
	doubles.add(originOf(contract), async (request) => Response.json(await double.respond(request)));
}

/** The server side. Like the real one, it runs a command for each request that reaches it, unless the contract says `deduplicatedBy`. */
class ApiDouble {
	readonly #contract: Contract;
	readonly #handlers: AnyApiHandlers;
	readonly #streams: AsyncIterator<unknown>[] = [];
	readonly #recorded = new Map<string, Promise<Reply>>();

	constructor(contract: Contract, handlers: AnyApiHandlers) {
		this.#contract = contract;
		this.#handlers = handlers;
	}

	async respond(request: Request): Promise<Reply> {
		const operation = this.#contract.operations.get(
			new URL(request.url).pathname.slice(1),
		) as Operation;
		const { input, stream } = (await request.json()) as Asked;
		if (stream !== undefined) return this.#pull(stream).catch(replyOfError);
		const place = definitionOf(this.#contract, operation).deduplicatedBy;
		if (place === undefined) return this.#run(operation, input).catch(replyOfError);
		const given =
			place.field === undefined
				? request.headers.get(place.header)
				: Reflect.get(input as object, place.field);
		const key = `${operation.name} ${given}`;
		const reply = this.#recorded.get(key) ?? this.#run(operation, input).catch(replyOfError);
		this.#recorded.set(key, reply);
		return reply;
	}

	async #run(operation: Operation, input: unknown): Promise<Reply> {
		const handler = this.#handlers[operation.name];
		if (handler === undefined) {
			throw new FlotillaError(
				'FLOTILLA_DOUBLE_INCOMPLETE',
				`The double of '${operation.service}' does not implement '${operation.name}', which was called.`,
			);
		}
		const checked = await operation.input?.check(input);
		const value = await handler(checked?.issues === undefined ? checked?.value : input, {
			errors: errorMakers(operation),
		});
		if (!operation.streaming) return { value };
		return this.#pull(
			this.#streams.push((value as AsyncIterable<unknown>)[Symbol.asyncIterator]()) - 1,
		);
	}

	async #pull(stream: number): Promise<Reply> {
		const { done, value } = await (this.#streams[stream] as AsyncIterator<unknown>).next();
		return done ? {} : { value, stream };
	}
}

/** Any other error is a bug in the scenario, and fails the run. */
function replyOfError(error: unknown): Reply {
	if (isDeclaredError(error)) return { error: { code: error.code, data: error.data } };
	throw error;
}
