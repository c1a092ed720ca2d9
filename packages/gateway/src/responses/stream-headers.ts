/** Keep caches, nginx and compressing middleware from holding back the messages of a stream. */
export const streamHeaders = {
	'cache-control': 'no-store, no-transform',
	'x-accel-buffering': 'no',
} as const;
