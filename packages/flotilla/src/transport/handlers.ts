import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { formatLimits } from '../host/format-limits.ts';
import type { Body } from './frame.ts';
import type { IncomingRequest, Peer } from './incoming-request.ts';
import type { Mesh } from './mesh.ts';

/**
 * Handles requests and messages of other instances under one name.
 *
 * @param body A view: copy the parts that are needed after the first `await`.
 * @param request The request to respond to. Responses to a message are dropped.
 */
export type RequestHandler = (body: Uint8Array, request: IncomingRequest) => void;

/**
 * Handles a request: returns the body of the response, which may be empty, or throws an error.
 *
 * @param body A view: copy the parts that are needed after the first `await`.
 */
export type PeerHandler = (body: Uint8Array, peer: Peer) => Promise<Body> | Body;

/**
 * Marks a handler that checks the rights of its peer itself. In a mesh, all other handlers serve only processes whose
 * certificate names every service of this one.
 */
export function checkingPeer<Handler extends PeerHandler | RequestHandler>(
	handler: Handler,
): Handler {
	return Object.assign(handler, { checksPeer: true });
}

/**
 * Creates a request handler that responds with the result or the error of `handle`.
 *
 * @param failed Called with an error that is not the platform's, which the response does not explain.
 */
export function responding(handle: PeerHandler, failed: (error: unknown) => void): RequestHandler {
	const handler: RequestHandler = async (body, request) => {
		try {
			request.reply(await handle(body, request.peer));
		} catch (error) {
			if (!isFlotillaError(error)) failed(error);
			request.error(platformError(error));
		}
	};
	return 'checksPeer' in handle ? checkingPeer(handler) : handler;
}

function platformError(error: unknown): FlotillaError {
	if (isFlotillaError(error)) return error;
	return new FlotillaError('FLOTILLA_HANDLER_FAILED', String(error), { effect: 'unknown' });
}

/** Hands a request to the handler with that name. Responds with `FLOTILLA_UNAVAILABLE` when there is none. */
export function handleRequest(
	{ instance, handlers, mesh }: HandlersOfInstance,
	name: string,
	body: Uint8Array,
	request: IncomingRequest,
): void {
	const handler = handlers.get(name);
	if (handler !== undefined) {
		if (mesh === undefined || 'checksPeer' in handler || isReplica(request.peer, mesh)) {
			handler(body, request);
		} else {
			const message = `The handler '${name}' serves only processes that may run ${mesh.self.services.join(', ')}.`;
			request.error(new FlotillaError('FLOTILLA_FORBIDDEN', message));
		}
		return;
	}
	const message = `The instance ${instance} has no handler '${name}'.`;
	request.error(new FlotillaError('FLOTILLA_UNAVAILABLE', message));
}

function isReplica({ certified }: Peer, { self }: Mesh): boolean {
	return self.services.every((service) => certified?.services.includes(service));
}

export interface HandlersOfInstance {
	/** The name of the instance. */
	readonly instance: string;
	readonly handlers: ReadonlyMap<string, RequestHandler>;
	readonly mesh?: Mesh | undefined;
}

/** @throws {TypeError} A frame cannot carry the name. */
export function checkHandlerName(name: string): void {
	if (/^[!-~]+$/.test(name) && name.length <= formatLimits.handlerNameLength) return;
	throw new TypeError(
		`The handler name ${JSON.stringify(name)} must have 1 to ${formatLimits.handlerNameLength} printable ASCII characters, and no space.`,
	);
}
