const checkEveryMs = 500;

/**
 * Calls `callback` when the shell in which npm started this process has ended. npm forwards signals
 * only to that shell, which ends without notifying the process: the process would continue to run and
 * keep its port. Does nothing outside of npm scripts, where a process may outlive its parent on
 * purpose.
 */
export function onNpmStopped(callback: () => void): void {
	if (process.env.npm_lifecycle_event === undefined) return;
	const parent = process.ppid;
	const timer = setInterval(() => {
		if (process.ppid === parent) return;
		clearInterval(timer);
		callback();
	}, checkEveryMs);
	timer.unref();
}
