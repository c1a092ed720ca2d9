// The process in which `flotilla build` and `flotilla image` import an app, to check it as a start would.

import { endAfterParent, type Flags, UsageError } from '@flotilla/server/cli';
import { checkStart, excuse, observeInputs, openProject } from '@flotilla/server/project';
import { isFlotillaError } from 'flotilla';

const { path, flags }: { path?: string; flags: Flags } = JSON.parse(process.argv[2] ?? '');

endAfterParent();
try {
	const inputs = await observeInputs();
	// A module with its own `main()` hands its app to nobody, and must not start here.
	const opened = await openProject(path, flags, () => process.exit()).catch((error) =>
		excuse(error, inputs),
	);
	if (opened) await checkStart(opened, inputs);
} catch (error) {
	const isExpected = error instanceof UsageError || isFlotillaError(error);
	console.error(isExpected ? error.message : error);
	process.exitCode = 1;
}
// The app may have opened connections.
process.exit();
