import { basename, join, resolve } from 'node:path';
import { tokenFileOf } from '@flotilla/console';
import { Console } from '@flotilla/console/contract';
import {
	directoriesIn,
	isOwnProcess,
	printable,
	readOwn,
	UsageError,
	upwards,
} from '@flotilla/server/cli';
import { type HttpClient, httpClient, isFlotillaError } from 'flotilla/client';

/** Names a console; the one that runs here when both are absent. */
export interface AskedConsole {
	readonly url?: string;
	readonly data?: string;
}

interface Access {
	readonly url: string;
	readonly token: string | undefined;
}

/** @throws {UsageError} There is no console, it does not respond, or it rejects a request. */
export async function withConsole(
	asked: AskedConsole,
	work: (api: HttpClient<typeof Console>) => Promise<void>,
): Promise<void> {
	const { url, token } =
		asked.url === undefined
			? findConsole(asked.data)
			: { url: asked.url, token: process.env.FLOTILLA_TOKEN };
	if (!/^https?:\/\/[^?#]+$/.test(url) || !URL.canParse(url)) {
		throw new UsageError(`'${url}' is not a URL such as http://10.0.0.2:4318.`);
	}
	try {
		await work(httpClient(Console, { baseUrl: url, token: () => token }));
	} catch (error) {
		if (!isFlotillaError(error)) throw error;
		const advice =
			error.code === 'FLOTILLA_UNAUTHENTICATED'
				? ' Set FLOTILLA_TOKEN to the content of its file console-token.'
				: '';
		throw new UsageError(
			`The request to the console at ${url} failed: ${printable(error.message)}${advice}`,
		);
	}
}

function findConsole(data: string | undefined): Access {
	const roots =
		data === undefined
			? [...upwards(process.cwd())].map((directory) => join(directory, '.flotilla'))
			: [resolve(data)];
	for (const root of roots) {
		const [found, another] = [root, ...directoriesIn(root)].flatMap((directory) =>
			consoleOn(join(directory, 'telemetry')),
		);
		if (another !== undefined)
			throw new UsageError(
				`Several consoles run on ${root}. Name the data directory of one with --data.`,
			);
		if (found !== undefined) return found;
	}
	throw new UsageError(
		`No console of yours is running ${data === undefined ? 'here' : `on ${data}`}. Start the app, or name a console with --url or --data.`,
	);
}

function consoleOn(directory: string): readonly Access[] {
	try {
		const { url, processId } = JSON.parse(readOwn(directory, 'collector.json'));
		// After a crash, another user may have the port, and must not get the token.
		if (!isOwnProcess(processId)) return [];
		return [{ url, token: readOwn(directory, basename(tokenFileOf(directory))).trim() }];
	} catch {
		return [];
	}
}
