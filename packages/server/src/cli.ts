// For @flotilla/cli: the parts that load neither the runtime nor the gateway. Not a stable interface.

export { fileVersion } from './config/file-version.ts';
export {
	addSettings,
	configNamed,
	partSettings,
	type TypedSettings,
	typedSettings,
} from './config/flags.ts';
export {
	addressOf,
	optionName,
	type Settings,
	settings,
	settingsSchema,
	trustedProxiesOf,
} from './config/schema.ts';
export { WatchedFiles } from './config/watched-files.ts';
export { exitCodes } from './exit-codes.ts';
export { isOwn, requireOwn } from './project/ownership.ts';
export {
	findProject,
	moduleOf,
	type Project,
	packageFolderOf,
	projectOf,
	upwards,
} from './project/project.ts';
export {
	DEVELOPER_TOKEN_FILE,
	describeRunning,
	developerTokenOf,
	findGone,
	findRunning,
	foldersIn,
	isOwnProcess,
	type RunningProcess,
	readOwn,
	readRunning,
} from './serve/running-description.ts';
export { paint, paintError } from './terminal/paint.ts';
export { printRows } from './terminal/print-rows.ts';
export { printable, printableLines } from './terminal/printable.ts';
export { duration, quantity, rate } from './terminal/quantity.ts';
export { shellWord, shownPath } from './terminal/shown-path.ts';
export { details, firstLine, table } from './terminal/table.ts';
export { UsageError } from './usage-error.ts';
