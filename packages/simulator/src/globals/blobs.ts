import type { Patches } from './patch.ts';

/** Node's stream of a blob waits for a real turn of the event loop after each part. Forms with files use it. */
export function patchBlobs(patches: Patches): void {
	patches.virtual(Blob.prototype, 'stream', (_process, _args, _original, blob) => {
		return new ReadableStream({
			type: 'bytes',
			async pull(controller) {
				const bytes = await (blob as Blob).bytes();
				if (bytes.length > 0) controller.enqueue(bytes);
				controller.close();
				controller.byobRequest?.respond(0);
			},
		});
	});
}
