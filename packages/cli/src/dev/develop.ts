import {
	AppChild,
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
import { type DevMessage, type DevRequest, DRAIN_MS, type RunningMessage } from './messages.ts';

/** How many of the changed files a message names. */
const FILES_NAMED = 3;

/** How long after its `drainMs` the app is killed. Production waits longer, but here an endless loop is likely. */
const CLOSE_MS = 3_000;

/**
 * Runs an app in a child process, and restarts it after each change of a loaded file.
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
	for (;;) {
		const used = new Set<string>();
		let isRunning = false;
		const onMessage = (message: DevMessage): void => {
			if (message.kind === 'file') {
				used.add(message.path);
				files.use(message.path, message.version);
				return;
			}
			isRunning = true;
			if (message.kind === 'script') return;
			const { chosenPort } = message;
			// Keeps the port, so that browsers and terminals need no new address after each change.
			if (chosenPort !== undefined) flags = { ...flags, port: String(chosenPort) };
			console.log(json ? jsonOf(message) : greeting(message, reported));
			reported = message;
		};
		const child = new AppChild<DevMessage>({
			entry: new URL('./child', import.meta.url),
			request: { ...request, flags },
			onMessage,
			onErrorOutput: (text) => (log === undefined ? write(text) : log.push(text)),
		});
		interruption.onImpatience = () => child.kill();
		const ended = child.ended.then((how) => ({ how }));
		const changes = files.changes();
		const first = await Promise.race([ended, changes, stopped]);
		const stopMs = (reported?.drainMs ?? DRAIN_MS) + CLOSE_MS;
		if (typeof first === 'string') await child.stop(first, stopMs);
		else if ('how' in first) reportEnd(first.how, isRunning);
		else await child.stop('SIGTERM', stopMs);
		log?.end();
		if (isRunning) files.keepOnly(used);
		const next = await Promise.race([stopped, changes]);
		if (typeof next === 'string') return interruption.endCode;
		note(`${namesOf(next)} changed.`);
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
