import type { Bound } from '@flotilla/http';
import { endToEndHeaders, hasBody, malformed, writableHeaders } from '@flotilla/http';
import { isDeclaredError } from 'flotilla';
import type { Fleet } from 'flotilla/run';
import { type BySender, largestRouteBody, ofSender } from './body-size.ts';
import type { CustomRoute } from './custom-route.ts';
import type { HandlerParts } from './handler-parts.ts';
import { holdEvents } from './held-response.ts';
import type { Admission } from './pipeline/operation-pipeline.ts';
import type { RequestContext } from './request-context.ts';
import { responseHeaders } from './response-headers.ts';
import type { PathFields } from './route-table.ts';

/** Serves a route with a function of the user: translates between HTTP and the types of `fetch`. */
export class CustomRouteHandler {
	readonly #route: CustomRoute;
	readonly #parts: HandlerParts;
	readonly #bodyBytes: BySender<Bound>;

	constructor(route: CustomRoute, parts: HandlerParts) {
		this.#route = route;
		this.#parts = parts;
		this.#bodyBytes = largestRouteBody(route, parts.limits);
	}

	/** Responds to an admitted request. */
	async serve(context: RequestContext, fields: PathFields): Promise<void> {
		const { fleet, bodies } = this.#parts;
		const bodyBytes = ofSender(this.#bodyBytes, context);
		const body = hasBody(context.request) ? await bodies.receive(context, bodyBytes) : undefined;
		const { principal, request: admitted } = context.admission as Admission;
		await this.#parts.pipeline.awaitTurn(this.#route, admitted);
		const caller = { principal, trace: context.trace, clientAddress: admitted.address };
		const request = this.#requestOf(context, body as Buffer<ArrayBuffer> | undefined);
		try {
			const response = await this.#route.handle({
				request,
				fields,
				principal,
				address: admitted.address,
				client: (contract) => fleet.client(contract, caller),
				fleet,
			});
			await this.#send(response, context);
		} catch (error) {
			if (isDeclaredError(error)) context.operation = operationAt(error.operation, fleet);
			throw error;
		}
	}

	#requestOf(context: RequestContext, body: Buffer<ArrayBuffer> | undefined): Request {
		const { method = '', url = '', headers: given } = context.request;
		const { protocol, host } = this.#parts.addresses.clientOf(context.request);
		const whole = `${protocol}://${host || 'localhost'}${url}`;
		if (!URL.canParse(whole)) malformed('The Host header is not a valid host.');
		const headers = new Headers();
		for (const [name, value] of Object.entries(given)) {
			if (!name.startsWith(':')) headers.set(name, String(value));
		}
		const { signal } = context.gone;
		return new Request(whole, { method, headers, signal, ...(body?.length && { body }) });
	}

	async #send(result: Response, context: RequestContext): Promise<void> {
		const { response, request, admission } = context;
		const cookies = result.headers.getSetCookie();
		const given = {
			...(admission?.principal && { 'cache-control': 'no-store' }),
			...Object.fromEntries(result.headers),
			...(cookies.length > 0 && { 'set-cookie': cookies }),
		};
		const headers = responseHeaders(
			endToEndHeaders(given),
			context.headers,
			(location) => location,
		);
		response.writeHead(result.status, writableHeaders(headers));
		holdEvents(result.headers.get('content-type'), context, this.#parts.pipeline);
		if (request.method === 'HEAD') await result.body?.cancel();
		else if (result.body !== null) await this.#stream(result.body, context);
		response.end();
	}

	/** Writes a body as fast as the client reads it. */
	async #stream(body: ReadableStream<Uint8Array>, context: RequestContext): Promise<void> {
		const { response, gone } = context;
		const { fleet, limits } = this.#parts;
		const reader = body.getReader();
		const cancel = (): void => void reader.cancel().catch(() => {});
		gone.subscribe(cancel);
		try {
			for (;;) {
				const { done, value } = await reader.read();
				if (done) return;
				if (response.write(value)) continue;
				if (!(await context.unsent.drained(fleet.host.clock, limits.stallTimeoutMs)))
					return cancel();
			}
		} catch (error) {
			context.problemCode = 'FLOTILLA_HANDLER_FAILED';
			context.hiddenCause = error;
			// The client must not take a part for the whole.
			response.destroy();
		}
	}
}

/** The operation that declares the status of an error. */
function operationAt(address: string, { contracts }: Fleet): RequestContext['operation'] {
	const operations = contracts.flatMap((contract) => [...contract.operations.values()]);
	return operations.find((operation) => operation.address === address);
}
