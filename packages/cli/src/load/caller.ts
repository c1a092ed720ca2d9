import { randomUUID } from 'node:crypto';
import { UsageError } from '@flotilla/server/cli';
import { describedOperation, readInput } from '../call/call.ts';
import { type CallRequest, requestOf } from '../call/request.ts';
import { findTarget, type TargetArguments } from '../call/target.ts';

/** A call without a response fails after this time, which also bounds the calls in flight. */
const TIMEOUT_MS = 10_000;

/** Prepares calls of an operation. Each resolves with the reason why it failed, if it did. */
export async function callerOf(
	id: string,
	json: string | undefined,
	app: TargetArguments,
): Promise<() => Promise<string | undefined>> {
	const target = findTarget(app, {
		directory: process.cwd(),
		environment: process.env,
	});
	const input = await readInput(json);
	const operation = await describedOperation(id, target, AbortSignal.timeout(TIMEOUT_MS)).catch(
		(error: Error) => {
			if (error instanceof UsageError) throw error;
			throw new UsageError(
				`Nothing responds at ${target.url} (${reasonOf(error)}). ${target.advice}`,
			);
		},
	);
	return () => {
		const idempotencyKey = operation.takesIdempotencyKey ? randomUUID() : undefined;
		return send(requestOf(operation, input, { ...target, idempotencyKey }));
	};
}

async function send({ url, ...request }: CallRequest): Promise<string | undefined> {
	try {
		const signal = AbortSignal.timeout(TIMEOUT_MS);
		const response = await fetch(url, { ...request, redirect: 'manual', signal });
		const text = await response.text();
		if (response.ok) return undefined;
		const isProblem = response.headers.get('content-type')?.startsWith('application/problem+json');
		const code = isProblem && (JSON.parse(text) as { readonly code?: unknown }).code;
		return typeof code === 'string' ? code : `HTTP ${response.status}`;
	} catch (error) {
		return reasonOf(error as Error);
	}
}

/** `ECONNREFUSED`, `TimeoutError` */
function reasonOf({ name, cause }: Error): string {
	return (cause as NodeJS.ErrnoException | undefined)?.code ?? name;
}
