import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { exampleOf, type JsonObject } from '@flotilla/api-page';
import { FlotillaError, isDeclaredError, isFlotillaError, type Service } from 'flotilla';
import type { Host } from 'flotilla/engine';
import {
	bareMessage,
	type ExternalRequest,
	type Operation,
	TraceContext,
	withCauses,
} from 'flotilla/internal';
import { checkEvent, type EventType, toCloudEvent } from 'flotilla/internal/connectors';
import { headersOf, withKey } from './handlers.ts';
import type { SidecarService, SidecarSettings } from './options.ts';
import { Sidecar, type SidecarParts } from './sidecar.ts';
import type { TrialOutbox } from './trial-outbox.ts';

/** The outcome of one check. */
export interface CheckResult {
	readonly name: string;
	readonly outcome: 'passed' | 'failed' | 'skipped';
	readonly reason?: string;
}

export interface CheckOptions {
	readonly host: Pick<Host, 'clock' | 'random'>;
	readonly settings: SidecarSettings;
	readonly dataDirectory: string;
	/** Its rows count among the events of the server. */
	readonly outbox?: TrialOutbox | undefined;
	/** Gets each line of the server's output as `info`, and the warnings of its sidecar. */
	readonly log: SidecarParts['log'];
}

const TIMEOUT_MS = 10_000;
const principal = { issuer: 'flotilla', subject: 'contract-check', tenant: 'check', scopes: [] };
const WRONG_TOKEN = { authorization: 'Bearer wrong' };

/** Sends examples of its operations and events to the server of an external service. Its own calls get examples too. */
export async function* checkServer(
	service: Service,
	{ host, settings, dataDirectory, outbox, log }: CheckOptions,
): AsyncIterable<CheckResult> {
	const { server, contract } = service as SidecarService;
	const mistakes: string[] = [];
	const noting = (work: () => unknown) =>
		Promise.try(work).catch((error) => {
			mistakes.push(reasonOf(error));
			throw error;
		});
	const sidecar = new Sidecar(service as SidecarService, {
		settings,
		dataDirectory,
		clock: host.clock,
		log,
		emit: async (message) => void (await noting(() => checkEvent(contract, message))),
		invoke: async (operation, input) => {
			await noting(() => checked(`The input for ${operation.address}`, operation.input, input));
			return operation.output && exampleFor(operation.output);
		},
	});
	const checks = new Checks(server, sidecar, TraceContext.root(host.random));
	try {
		const health = await resultOf('is healthy', async () => {
			await sidecar.start();
			await sidecar.checkHealth();
		});
		yield health;
		if (health.outcome === 'failed') return;
		for (const operation of server.contract.operations.values())
			yield* checks.ofOperation(operation);
		for (const type of server.subscribed) yield* checks.ofEvent(type);
		yield await resultOf('sends only valid calls and events', async () => {
			for (const row of (await outbox?.messages()) ?? [])
				await noting(() => checkEvent(contract, row)).catch(() => {});
			if (mistakes.length > 0) throw new Error([...new Set(mistakes)].join(' '));
		});
	} finally {
		await sidecar.close();
	}
}

class Checks {
	readonly #server: SidecarService['server'];
	readonly #sidecar: Sidecar;
	readonly #headers: Readonly<Record<string, string>>;

	constructor(server: SidecarService['server'], sidecar: Sidecar, trace: TraceContext) {
		this.#server = server;
		this.#sidecar = sidecar;
		this.#headers = headersOf({ trace, principal, peer: undefined }, TIMEOUT_MS);
	}

	async *ofOperation(operation: Operation): AsyncIterable<CheckResult> {
		const { name, kind, idempotent } = operation;
		const input = operation.input && exampleFor(operation.input);
		if (!(await isValid(operation.input, input))) return yield skipped(name);
		const key = randomUUID();
		const send = (headers: object = {}) => {
			const request = {
				operation,
				input,
				headers: { ...this.#headers, ...headers },
				timeoutMs: TIMEOUT_MS,
				signal: AbortSignal.timeout(TIMEOUT_MS),
			};
			return this.#responseTo(withKey(this.#server.contract, request, key));
		};
		let first: unknown;
		const responds = await resultOf(`${name} responds as the contract says`, async () => {
			first = await send();
		});
		yield responds;
		if (kind === 'command' && !idempotent && responds.outcome === 'passed') {
			yield await resultOf(`${name} repeats its response for a repeated key`, async () => {
				const second = await send();
				if (!isDeepStrictEqual(first, second))
					throw new Error(`It was ${JSON.stringify(first)}, and then ${JSON.stringify(second)}.`);
			});
		}
		yield await resultOf(`${name} rejects a wrong token`, () => rejectsToken(send(WRONG_TOKEN)));
	}

	async *ofEvent(type: EventType): AsyncIterable<CheckResult> {
		const data = exampleFor(type.data) as Readonly<Record<string, string>>;
		if (!(await isValid(type.data, data))) return yield skipped(type.address);
		const { json } = toCloudEvent('check', {
			id: randomUUID(),
			event: type.address,
			orderingKey: data[type.key] as string,
			data: JSON.stringify(data),
			schemaVersion: type.upcasters.length + 1,
			context: JSON.stringify({ traceparent: this.#headers.traceparent, principal }),
			emittedAtMs: 0,
		});
		const deliver = (headers: object = {}) =>
			this.#sidecar.deliver(json, { ...this.#headers, ...headers }, TIMEOUT_MS);
		yield await resultOf(`takes ${type.address}, also twice`, async () => {
			await deliver();
			await deliver();
		});
		yield await resultOf(`rejects ${type.address} with a wrong token`, () =>
			rejectsToken(deliver(WRONG_TOKEN)),
		);
	}

	/** The checked output, the first value of a stream, or a declared error. */
	async #responseTo(request: ExternalRequest): Promise<unknown> {
		const { operation } = request;
		const { client } = this.#sidecar;
		try {
			if (!operation.streaming)
				return await checked('The output', operation.output, await client.send(request));
			for await (const value of client.stream(request))
				return await checked('The first value', operation.output, value);
			return undefined;
		} catch (error) {
			if (isDeclaredError(error)) return { error: error.code, data: error.data };
			throw error;
		}
	}
}

type WireSchema = Operation['input'];

function exampleFor({ json }: NonNullable<WireSchema>): unknown {
	return exampleOf(json as JsonObject, json as JsonObject);
}

async function isValid(schema: WireSchema, value: unknown): Promise<boolean> {
	return (await schema?.check(value))?.issues === undefined;
}

async function checked(subject: string, schema: WireSchema, value: unknown): Promise<unknown> {
	const { issues } = (await schema?.check(value)) ?? {};
	if (issues === undefined) return schema && value;
	const named = issues.map(({ path, message }) => `${path || '(the whole value)'}: ${message}`);
	throw new FlotillaError('FLOTILLA_INPUT_INVALID', `${subject} is invalid: ${named.join('; ')}.`);
}

async function rejectsToken(response: Promise<unknown>): Promise<void> {
	const outcome = await response.then((value) => value ?? {}, reasonOf);
	const isRejected =
		typeof outcome === 'string'
			? /(?:status|with) (?:401|403|unauthenticated|permissionDenied)\b/.test(outcome)
			: /^(?:unauthenticated|forbidden|permissionDenied)$/.test(
					Reflect.get(Object(outcome), 'error'),
				);
	if (!isRejected)
		throw new Error('It must respond with 401, or anybody who reaches it can claim a principal.');
}

function skipped(name: string): CheckResult {
	const reason = 'No example matches its schema. Add one with `.meta({ examples: […] })`.';
	return { name, outcome: 'skipped', reason };
}

function resultOf(name: string, check: () => Promise<unknown>): Promise<CheckResult> {
	return check().then(
		() => ({ name, outcome: 'passed' }),
		(error) => ({ name, outcome: 'failed', reason: reasonOf(error) }),
	);
}

function reasonOf(error: unknown): string {
	if (!isFlotillaError(error))
		return withCauses(error)
			.map((one) => (one as Error).message)
			.join(' ');
	return `${bareMessage(error)} ${error.details.body ?? ''}`.trim();
}
