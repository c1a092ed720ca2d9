import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';

const KILL_AFTER_MS = 10_000;

type Calls = Readonly<Record<string, (...values: never[]) => unknown>>;
type Reply = { readonly value?: unknown } | { readonly reason: string };

/**
 * Calls a function that a child offers by `serveParent`, one at a time.
 *
 * @throws {Error} The function throws, or the process ends before it responds.
 */
export type Ask<Offered extends Calls> = <Name extends keyof Offered>(
	name: Name,
	...values: Parameters<Offered[Name]>
) => Promise<Awaited<ReturnType<Offered[Name]>>>;

export function asking<Offered extends Calls>(child: ChildProcess): Ask<Offered> {
	return async (...call) => {
		const over = new AbortController();
		const replied = Promise.race([once(child, 'message', over), ended(child, over.signal)]);
		// If the process has ended, `ended` reports it.
		child.send(call, () => {});
		const [reply]: Reply[] = await replied.finally(() => over.abort());
		if (reply && 'reason' in reply) throw new Error(reply.reason);
		return reply?.value as never;
	};
}

/** Offers functions to the parent of this process. `open` runs at the first call. */
export function serveParent(open: () => Promise<Calls>): void {
	let opening: Promise<Calls> | undefined;
	// Ctrl+C signals the whole process group. This process cleans up when its parent has ended.
	process.on('SIGINT', () => {});
	process.on('message', async ([name, ...values]: [string, ...never[]]) => {
		opening ??= open();
		const reply: Reply = await opening
			.then(async (calls) => ({ value: await calls[name]?.(...values) }))
			.catch((error) => ({ reason: String(error?.message ?? error) }));
		process.send?.(reply, () => {});
	});
}

/** Rejects when the process ends, or if it has ended already. */
export async function ended(child: ChildProcess, signal?: AbortSignal): Promise<never> {
	if (isRunning(child)) await once(child, 'exit', { ...(signal && { signal }) });
	throw new Error(`its process ended with ${child.signalCode ?? child.exitCode}.`);
}

/** Waits until a process has ended after a request to stop. Kills it after a timeout. */
export async function stopped(child: ChildProcess): Promise<void> {
	if (!isRunning(child)) return;
	const killer = setTimeout(() => child.kill('SIGKILL'), KILL_AFTER_MS);
	await once(child, 'exit');
	clearTimeout(killer);
}

function isRunning({ exitCode, signalCode }: ChildProcess): boolean {
	return exitCode === null && signalCode === null;
}
