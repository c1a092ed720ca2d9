import type { Admission, OperationPipeline } from './pipeline/operation-pipeline.ts';
import type { RequestContext } from './request-context.ts';

/** Counts a response as a stream, and ends it with the credentials of its client. Throws like `hold`. */
export async function holdResponse(
	{ response, admission }: RequestContext,
	pipeline: OperationPipeline,
): Promise<void> {
	const place = await pipeline.hold(admission as Admission, () => response.destroy());
	if (response.destroyed) await place.return();
	else response.once('close', () => void place.return());
}

/** Holds a response of server-sent events. Beyond the limit it breaks off, because its request has had its effect. */
export function holdEvents(
	type: unknown,
	context: RequestContext,
	pipeline: OperationPipeline,
): void {
	if (!/^text\/event-stream\b/i.test(String(type))) return;
	holdResponse(context, pipeline).catch(() => context.response.destroy());
}
