import { traversalOf } from '@flotilla/http';
import { FlotillaError, type HttpBinding } from 'flotilla';
import { serverEvents } from 'flotilla/client';
import {
	bracketPairs,
	definitionOf,
	type ExternalClient,
	type ExternalRequest,
	type HttpOperation,
	httpRequestOf,
	knownFields,
	type Operation,
	placeOf,
} from 'flotilla/internal';
import type { Endpoint } from './endpoint.ts';
import { externalError, unreadableResponse } from './failures.ts';
import { bytesOf, errorOf, jsonOf, onlyUtf8, outputOf } from './http-response.ts';

/** Calls an HTTP API by the bindings of its contract. */
export class HttpClient implements ExternalClient {
	readonly #endpoint: Endpoint;

	constructor(endpoint: Endpoint) {
		this.#endpoint = endpoint;
	}

	async send(request: ExternalRequest): Promise<unknown> {
		const { operation } = request;
		const response = await this.#fetch(request, 'application/json');
		return outputOf(
			operation,
			response,
			await bytesOf(operation, response, this.#endpoint.responseBytes),
		);
	}

	async *stream(request: ExternalRequest): AsyncIterable<unknown> {
		const { operation } = request;
		const { body, headers } = await this.#fetch(request, 'text/event-stream');
		if (body === null) return;
		if (!headers.get('content-type')?.startsWith('text/event-stream')) {
			await body.cancel();
			throw unreadableResponse(operation, 'is not an event stream');
		}
		for await (const { name, data } of serverEvents(
			body.pipeThrough(onlyUtf8(operation)),
			undefined,
			this.#endpoint.responseBytes,
		)) {
			// Many APIs end their streams with this, which is not JSON.
			if (data === '[DONE]') return;
			// Another Flotilla app ends a failed stream in this way.
			if (name === 'problem')
				throw await errorOf(operation, { status: 500, headers }, Buffer.from(data));
			yield jsonOf(operation, data);
		}
	}

	/** The connections belong to `fetch`. */
	close(): void {}

	/** Resolves only with a successful response. */
	async #fetch(request: ExternalRequest, accept: string): Promise<Response> {
		const { operation, input, signal } = request;
		const { contract, url, responseBytes } = this.#endpoint;
		const http = operation.http as HttpOperation;
		const {
			method,
			target,
			headers: ofFields = [],
			body: json = emptyBodyOf(operation, http),
		} = httpRequestOf(operation, http, input, contract.operations.values());
		// Some servers decode a path before they resolve its dots, so the id `a/../b` would reach another route.
		const traversal = traversalOf(target);
		if (traversal !== undefined) {
			throw new FlotillaError(
				'FLOTILLA_INPUT_INVALID',
				`The input of ${operation.address} is invalid. ${traversal}`,
			);
		}
		const isForm = (definitionOf(contract, operation).http as HttpBinding).form === 'preferred';
		const body =
			typeof json === 'string' && isForm ? formOf(operation, JSON.parse(json)) : (json ?? null);
		const headers = await this.#endpoint.headersOf(request);
		for (const [name, value] of ofFields) headers.set(name, value);
		if (!headers.has('accept')) headers.set('accept', accept);
		if (typeof body === 'string' && !headers.has('content-type'))
			headers.set('content-type', http.mediaType ?? 'application/json');
		// A redirect could take the token to another server, or turn a command into a query.
		const response = await fetch(url + target, {
			method,
			headers,
			body,
			signal,
			redirect: 'manual',
		});
		const isExpected = response.ok || (http.status >= 300 && response.status < 400);
		if (isExpected) return response;
		const bytes = await bytesOf(operation, response, responseBytes).catch(() => Buffer.alloc(0));
		const isConflictDeclared = operation.errors.values().some(({ status }) => status === 409);
		if (
			response.status === 409 &&
			!isConflictDeclared &&
			definitionOf(contract, operation).deduplicatedBy
		) {
			// The first request with this key may still be running (draft-ietf-httpapi-idempotency-key-header).
			throw externalError(operation, { kind: 'failed', status: 409, body: bytes.toString() });
		}
		throw await errorOf(operation, response, bytes);
	}
}

/** Most servers want an object even if none of its fields is set. */
function emptyBodyOf({ input }: Operation, http: HttpOperation): string | undefined {
	return knownFields(input?.json ?? {})
		.keys()
		.some((field) => placeOf(http, field) === 'body')
		? '{}'
		: undefined;
}

function formOf(operation: Operation, fields: object): URLSearchParams {
	const { address, http } = operation;
	const form = new URLSearchParams();
	for (const [name, value] of Object.entries(fields)) {
		if (http?.bracketFields?.includes(name)) {
			for (const pair of bracketPairs(operation, name, value)) form.append(...pair);
			continue;
		}
		for (const item of [value].flat()) {
			if (typeof item === 'object') {
				throw new FlotillaError(
					'FLOTILLA_INPUT_INVALID',
					`The input of ${address} is invalid: /${name}: a form cannot contain null or an object.`,
				);
			}
			form.append(name, String(item));
		}
	}
	return form;
}
