import {
	addressLines,
	type Ended,
	Interruption,
	paint,
	paintError,
	projectOf,
	shownPath,
	WatchedFiles,
} from '@flotilla/server/cli';
import { LogView } from 'flotilla/internal';
import { DevChild } from './dev-child.ts';
import { type DevRequest, DRAIN_MS, type RunningMessage } from './messages.ts';

/** How many of the changed files a message names. */
const FILES_NAMED = 3;

/** How long after its `drainMs` the app is killed. Production waits longer, but here an endless loop is likely. */
const CLOSE_MS = 3_000;

/**
 * Runs an app in a child process, and restarts it after each change of a loaded file. A spare process loads the platform
 * in advance, and begins only when its predecessor has ended.
 *
 * @returns The exit code, after a signal to stop.
 * @throws {UsageError} No app was found.
 */
export async function develop(request: DevRequest, json: boolean): Promise<number> {
	// A named file may have FLOTILLA_CONFIG, and only the child reads it.
	if (request.envFiles === undefined) projectOf(request.path, request.flags);
	using files = new WatchedFiles();
	using interruption = new Interruption();
	const stopped = interruption.requested();
	const write = (text: string): void => void process.stderr.write(text);
	const log = json ? undefined : new LogView(write);
	let { flags } = request;
	let reported: RunningMessage | undefined;
	let spare: DevChild | undefined;
	const prepareSpare = (): void => {
		spare ??= new DevChild({ ...request, flags, isSpare: true });
	};
	await using end = new AsyncDisposableStack();
	end.defer(() => spare?.process.stop('SIGKILL', CLOSE_MS));
	let changes = files.changes();
	for (;;) {
		const used = new Set<string>();
		let isRunning = false;
		const next = spare ?? new DevChild({ ...request, flags, isSpare: false });
		spare = undefined;
		next.begin({
			onMessage: (message) => {
				if (message.kind === 'file') {
					used.add(message.path);
					files.use(message.path, message.version);
					return;
				}
				isRunning = true;
				if (message.kind === 'running') {
					const { chosenPort } = message;
					// Keeps the port, so that browsers and terminals need no new address after each change.
					if (chosenPort !== undefined) flags = { ...flags, port: String(chosenPort) };
					console.log(json ? jsonOf(message) : greeting(message, reported));
					reported = message;
				}
				prepareSpare();
			},
			onErrorOutput: (text) => (log === undefined ? write(text) : log.push(text)),
		});
		const child = next.process;
		interruption.onImpatience = () => child.kill();
		const first = await Promise.race([child.ended.then((how) => ({ how })), changes, stopped]);
		const stopMs = (reported?.drainMs ?? DRAIN_MS) + CLOSE_MS;
		if (typeof first === 'string') await child.stop(first, stopMs);
		else if (!('how' in first)) await child.stop('SIGTERM', stopMs);
		else if (!next.hasBegun) continue;
		else {
			reportEnd(first.how, isRunning);
			prepareSpare();
		}
		log?.end();
		if (isRunning) files.keepOnly(used);
		const changed = await Promise.race([stopped, changes]);
		if (typeof changed === 'string') return interruption.endCode;
		note(`${namesOf(changed)} changed.`);
		changes = files.changes();
	}
}

/** Describes the address of the app and how to call it. After a restart, only what has changed. */
function greeting(running: RunningMessage, reported: RunningMessage | undefined): string {
	const title = paint('bold', `${running.app} runs`);
	const lines = linesBelow(running);
	if (reported !== undefined && linesBelow(reported).join() === lines.join()) return title;
	return [title, '', ...lines, ''].join('\n');
}

function linesBelow(running: RunningMessage): readonly string[] {
	const { call, noDeveloper } = running;
	return [
		addressLines(running),
		...(call === undefined ? [] : ['', `  ${paint('cyan', call)}`]),
		...(noDeveloper === undefined ? [] : ['', `  No developer's token: ${noDeveloper}.`]),
	];
}

function jsonOf({ app, url, processId, data, call }: RunningMessage): string {
	return JSON.stringify({ app, url, processId, data, ...(call && { call }) });
}

function reportEnd({ code, signal }: Ended, hasRun: boolean): void {
	const how = signal === null ? `with exit code ${code}` : `by ${signal}`;
	const what = hasRun ? `The app ended ${how}.` : 'The app did not start.';
	note(`${what} Waiting for a change; Ctrl-C ends.`);
}

function note(text: string): void {
	process.stderr.write(`${paintError('magenta', `dev: ${text}`)}\n`);
}

function namesOf(paths: readonly string[]): string {
	const names = paths.slice(0, FILES_NAMED).map((path) => shownPath(path));
	const left = paths.length - names.length;
	return left === 0 ? names.join(', ') : `${names.join(', ')} and ${left} more`;
}
