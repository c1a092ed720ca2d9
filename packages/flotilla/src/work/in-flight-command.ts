import type { CallContext } from '../call/call-context.ts';
import type { FlotillaError } from '../errors/flotilla-error.ts';

/** A command in flight. Others with the same idempotency key wait for it. A class, for the reason at `OpenedCall`. */
export class InFlightCommand {
	readonly call: CallContext;
	readonly inputDigest: string;
	readonly response: Promise<unknown>;

	constructor(call: CallContext, inputDigest: string, response: Promise<unknown>) {
		this.call = call;
		this.inputDigest = inputDigest;
		this.response = response;
	}
}

export function isCancelled(call: CallContext): boolean {
	return call.cancellation.reason !== undefined;
}

/** Waits until a command has ended or is cancelled. */
export async function ended({ call: { cancellation }, response }: InFlightCommand): Promise<void> {
	const end = Promise.withResolvers<void>();
	const resolve = (): void => end.resolve();
	cancellation.subscribe(resolve);
	response.then(resolve, resolve);
	await end.promise;
	cancellation.unsubscribe(resolve);
}

/** Gives a call the response of the leader. Rejects when the leader is cancelled, because its handler may never end. */
export async function follow(
	{ call: leader, response }: InFlightCommand,
	{ command, forwarding }: CallContext,
): Promise<unknown> {
	const cancelled = Promise.withResolvers<never>();
	const stopWaiting = (reason: FlotillaError): void => cancelled.reject(reason);
	leader.cancellation.subscribe(stopWaiting);
	try {
		return await Promise.race([response, cancelled.promise]);
	} finally {
		leader.cancellation.unsubscribe(stopWaiting);
		if (forwarding !== undefined) forwarding.replayed = leader.forwarding?.replayed;
		// The command has the same effect as the leader, even if the response is an error.
		if (!isCancelled(leader) && command !== undefined && leader.command !== undefined) {
			command.adopt(leader.command.effect);
			command.externalEffects += leader.command.externalEffects;
			if (leader.command.source !== 'handler') command.source = 'record';
		}
	}
}
