import { type Context, Errors } from 'moleculer';
import type { Emit } from '../peer-shop/model.ts';
import { Rejection } from '../peer-shop/rejection.ts';

/** The metadata that the gateway adds to a call. */
export interface Meta {
	readonly userId?: string;
	readonly idempotencyKey?: string;
	readonly waitMs?: number;
	$statusCode?: number;
	$location?: string;
}

export type Call<Input = object> = Context<Input, Meta>;

/** Sends events once, without an acknowledgement. */
export function emitter(emit: (name: string, data: object) => unknown): Emit {
	return (name, data) => void emit(name, data);
}

/** Converts a rejection to an error that Moleculer transports between nodes. */
export async function rejecting<Result>(work: () => Result | Promise<Result>): Promise<Result> {
	try {
		return await work();
	} catch (error) {
		if (!(error instanceof Rejection)) throw error;
		throw new Errors.MoleculerClientError(error.code, error.status, error.code, error.data);
	}
}

export function userOf({ meta }: Call): string {
	if (meta.userId === undefined) throw new Rejection(401, 'unauthenticated');
	return meta.userId;
}

/** Responds with 201 and a `Location` header, which moleculer-web does not support by itself. */
export async function creating<Result>(
	{ meta }: Call,
	locationOf: (response: Result) => string,
	work: () => Promise<Result>,
): Promise<Result> {
	const response = await rejecting(work);
	meta.$statusCode = 201;
	meta.$location = locationOf(response);
	return response;
}
