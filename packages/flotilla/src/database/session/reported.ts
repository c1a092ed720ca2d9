/**
 * Marks the rejection of a promise as handled, because something else reports the failure. Without this, code
 * that forgets to await the promise would end the process.
 */
export function reported<R>(promise: Promise<R>): Promise<R> {
	promise.catch(ignore);
	return promise;
}

function ignore(): void {}
