import { resolve } from 'node:path';
import {
	developerTokenOf,
	directoriesIn,
	findGone,
	findRunning,
	type RunningProcess,
	readRunning,
	shownPath,
	UsageError,
} from '@flotilla/server/cli';

const STANDARD_URL = 'http://127.0.0.1:8080';

/** The arguments that choose the app and the caller. */
export interface TargetArguments {
	readonly url?: string;
	readonly data?: string;
	readonly token?: string;
}

/** The address of an app, and the token of the caller. */
export interface CallTarget {
	/** Without a slash at the end. */
	readonly url: string;
	readonly token: string | undefined;
	/** Shown when nothing responds at the address. */
	readonly advice: string;
}

/**
 * Finds the app by its address or data directory, or the one that runs here. The developer token is
 * only sent to the process that made it.
 *
 * @throws {UsageError} No app was found, or several.
 */
export function findTarget(
	typed: TargetArguments,
	{
		directory,
		environment,
	}: { readonly directory: string; readonly environment: NodeJS.ProcessEnv },
): CallTarget {
	const { FLOTILLA_URL, FLOTILLA_TOKEN } = environment;
	const given = typed.url ?? (typed.data === undefined ? FLOTILLA_URL : undefined);
	if (typed.url !== undefined && typed.data !== undefined) {
		throw new UsageError('--url and --data both name the app: leave out one of them.');
	}
	const candidates = typed.data === undefined ? findRunning(directory) : [runningOn(typed.data)];
	const url = given === undefined ? undefined : addressOf(given);
	const running =
		url === undefined ? onlyOne(candidates) : candidates.find((one) => one.url === url);
	if (url === undefined && running === undefined) {
		rejectGone(directory);
		if (typed.token === undefined && FLOTILLA_TOKEN !== undefined) rejectToken();
	}
	return {
		url: url ?? running?.url ?? STANDARD_URL,
		token: typed.token ?? FLOTILLA_TOKEN ?? (running && developerTokenOf(running)),
		advice:
			given === undefined
				? 'Start the app with `flotilla dev`, or say where it is by --url.'
				: 'Start the app there, or correct the address.',
	};
}

function runningOn(data: string): RunningProcess {
	const root = resolve(data);
	// `flotilla up` gives the gateway a subdirectory.
	const found = [root, ...directoriesIn(root)].flatMap((directory) => readRunning(directory) ?? []);
	if (found.length > 0) return onlyOne(found) as RunningProcess;
	throw new UsageError(
		`No app of yours is running on ${data}. Start it with \`flotilla dev\` or \`flotilla run\`.`,
	);
}

function onlyOne(candidates: readonly RunningProcess[]): RunningProcess | undefined {
	// The gateways of one fleet share their address.
	if (new Set(candidates.map(({ url }) => url)).size < 2) return candidates[0];
	const list = candidates.map(({ app, data }) => `  ${app}  --data ${shownPath(data)}`);
	throw new UsageError(`Several apps are running here. Choose one:\n${list.join('\n')}`);
}

/** Rejects the default address after an app stopped: another user's app may use it now. */
function rejectGone(directory: string): void {
	const gone = findGone(directory);
	if (gone === undefined) return;
	throw new UsageError(
		`The app that ran on ${shownPath(gone)} is gone. Start it with \`flotilla dev\`, or name another address with --url.`,
	);
}

/** The default address belongs to the first process that binds it, which may be another user's. */
function rejectToken(): never {
	throw new UsageError(
		`No app of yours is running here, so FLOTILLA_TOKEN was not sent to ${STANDARD_URL}. ` +
			`If your app listens there, add --url ${STANDARD_URL}.`,
	);
}

function addressOf(text: string): string {
	const url = URL.parse(text);
	if (url === null || !/^https?:$/.test(url.protocol) || url.search !== '' || url.hash !== '') {
		throw new UsageError(`'${text}' is not a URL such as ${STANDARD_URL}.`);
	}
	return `${url.origin}${url.pathname}`.replace(/\/+$/, '');
}
