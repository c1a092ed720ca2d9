// For the launcher and @flotilla/cli: the commands of production, and their parts that load neither the runtime nor the
// gateway. Not a stable interface.

export { addressLines, type GatewayAddresses, gatewayAddresses } from './commands/addresses.ts';
export { addBackupCommands } from './commands/backup.ts';
export { createCli, runCommand, withEnvFiles } from './commands/cli.ts';
export { main } from './commands/main.ts';
export { addMesh } from './commands/mesh.ts';
export { addMigrate } from './commands/migrate.ts';
export { addressOption } from './commands/operator-command.ts';
export { addOperatorCommands } from './commands/operator-commands.ts';
export { addRun } from './commands/run.ts';
export { addShards } from './commands/shards.ts';
export { addUp } from './commands/up.ts';
export { addressOf } from './config/address.ts';
export { listOfVariables, loadEnvFiles } from './config/env-file.ts';
export { fileVersion } from './config/file-version.ts';
export { addFlags, configNamed, type Flags, flagsOf, partFlags } from './config/flags.ts';
export { WatchedFiles } from './config/watched-files.ts';
export { exitCodes } from './exit-codes.ts';
export { linesOf } from './lines.ts';
export { requireOwn } from './project/ownership.ts';
export {
	appSourceOf,
	findProject,
	type Project,
	packageDirectoryOf,
	projectAround,
	projectOf,
	upwards,
} from './project/project.ts';
export {
	DEVELOPER_TOKEN_FILE,
	describeRunning,
	developerTokenOf,
	directoriesIn,
	findGone,
	findRunning,
	isOwnProcess,
	type RunningProcess,
	readOwn,
	readRunning,
} from './serve/running-description.ts';
export { collected, parseDuration, parseList, wholeNumber } from './terminal/arguments.ts';
export { columnsOf, readableColumnsOf } from './terminal/columns.ts';
export { Interruption } from './terminal/interruption.ts';
export { paint, paintError } from './terminal/paint.ts';
export { printRows } from './terminal/print-rows.ts';
export { printable, printableLines } from './terminal/printable.ts';
export { blocks, Progress, type ProgressState } from './terminal/progress.ts';
export { duration, quantity, rate } from './terminal/quantity.ts';
export { shellWord, shownPath } from './terminal/shown-path.ts';
export { details, firstLine, table } from './terminal/table.ts';
export { warn } from './terminal/warn.ts';
export { AppChild, type Ended, sendBlocking } from './up/child-process.ts';
export { endAfterParent } from './up/orphan-watch.ts';
export type { UpTools } from './up/up.ts';
export { UsageError } from './usage-error.ts';
