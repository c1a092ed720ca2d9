import { AppChild, type Flags, UsageError } from '@flotilla/server/cli';

/**
 * Makes the checks of a start that need no running system. They import the app, so they run in a child process.
 *
 * @throws {UsageError} Production would reject the app.
 */
export async function requireStartable(path: string | undefined, flags: Flags): Promise<void> {
	let output = '';
	const { code } = await new AppChild({
		entry: new URL('./check-child', import.meta.url),
		request: { path, flags },
		// The result of the command may be JSON, and the app may print.
		ignoresOutput: true,
		onMessage: () => {},
		onErrorOutput: (text) => {
			output += text;
		},
	}).ended;
	if (code !== 0)
		throw new UsageError(`The app would not start, so nothing was built. ${output}`.trim());
	process.stderr.write(output);
}
