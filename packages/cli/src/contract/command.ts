import { Argument, type Command, Option } from 'commander';
import type { CheckArguments } from './check.ts';
import type { ExportArguments, Format } from './export.ts';
import type { ImportArguments } from './import/import.ts';
import type { DiffArguments, LockArguments } from './lock.ts';

const FORMATS: readonly Format[] = ['openapi', 'json-schema', 'asyncapi', 'proto'];

/** `flotilla contract`: exports, locks and compares contracts. */
export function addContract(cli: Command): void {
	const contract = cli
		.command('contract')
		.description('Import and export contracts, and detect breaking changes')
		.helpCommand(false);
	addImport(contract);
	addExport(contract);
	addLock(contract);
	addDiff(contract);
	addCheck(contract);
}

function addImport(contract: Command): void {
	contract
		.command('import')
		.description(
			'Write a contract for an existing API, from a .proto file or an OpenAPI 3 document',
		)
		.argument('<FILE>', 'a .proto file, or OpenAPI as JSON or YAML')
		.option('--out <FILE>', 'the module to write (default: standard output)')
		.option('--force', 'overwrite that module if it exists')
		.option('--name <NAME>', 'the name of the contract (default: that of the service or the title)')
		.option(
			'--only <PATTERN...>',
			'only these operation ids, tags, routes, services or methods; * matches anything',
		)
		.option(
			'--auth <SCOPE>',
			'public, or the scope for operations whose security the file does not name',
		)
		.option(
			'-I, --include <DIRECTORY...>',
			'further directories with files that FILE imports or refers to',
		)
		.addHelpText('after', IMPORT_EXAMPLES)
		.action(async (file: string, options: ImportArguments) => {
			const { importContracts } = await import('./import/import.ts');
			await importContracts(file, options);
		});
}

function addExport(contract: Command): void {
	contract
		.command('export')
		.description(
			'Export the contracts of an app as OpenAPI, JSON Schema, AsyncAPI or a .proto file',
		)
		.addArgument(new Argument('<FORMAT>', 'the format').choices(FORMATS))
		.argument('[APP]', 'a module that exports contracts or an app, or the directory of an app')
		.option('--out <FILE>', 'the file to write (default: standard output)')
		.addOption(
			new Option(
				'--check <FILE>',
				'write nothing; exit with 1 if the file is out of date',
			).conflicts('out'),
		)
		.option('--contract <NAME>', 'export only this one, such as orders or orders@1')
		.addOption(
			new Option(
				'--server <SERVICE>',
				'export everything that the server of this external service implements',
			).conflicts('contract'),
		)
		.option('--title <TITLE>', 'the title of the API (default: the name of the app)')
		.option('--version <VERSION>', 'the version of the API (default: 1.0.0)')
		.addHelpText('after', EXAMPLES)
		.action(async (format: Format, path: string | undefined, options: ExportArguments) => {
			const { exportContracts } = await import('./export.ts');
			// Timers or servers of the imported module must not keep the process alive.
			process.exit(await exportContracts(format, path, options));
		});
}

function addLock(contract: Command): void {
	contract
		.command('lock')
		.description('Record the current contracts and gRPC field numbers in contracts.lock.json')
		.argument('[APP]', 'a module that exports contracts or an app, or the directory of an app')
		.option('--check', 'write nothing; exit with 1 if the lock is out of date')
		.option('--json', 'print each change since the last lock as JSON')
		.addHelpText('after', LOCK_EXAMPLES)
		.action(async (path: string | undefined, options: LockArguments) => {
			const { lock } = await import('./lock.ts');
			process.exit(await lock(path, options));
		});
}

function addDiff(contract: Command): void {
	contract
		.command('diff')
		.description('List the changes between two versions, and which of them break callers')
		.argument('[OLD]', 'a lock file, or - for standard input (default: the lock file of the app)')
		.argument('[NEW]', 'a lock file, module or app directory (default: the app in this directory)')
		.option(
			'--without <PARTIES>',
			'ignore kinds of callers that you do not have, such as GraphQL,gRPC',
		)
		.option('--json', 'print each change as JSON')
		.addHelpText('after', DIFF_EXAMPLES)
		.action(async (old: string | undefined, now: string | undefined, options: DiffArguments) => {
			const { diff } = await import('./lock.ts');
			process.exit(await diff(old, now, options));
		});
}

function addCheck(contract: Command): void {
	contract
		.command('check')
		.description('Check the server of an external service against its contract')
		.argument('<SERVICE>', 'the name of the service')
		.argument('[APP]', 'a module that exports it or its app, or the directory of an app')
		.option('--url <URL>', 'a running server, with its token in SIDECAR_TOKEN (default: start one)')
		.option('--events-url <URL>', 'where a running gRPC server takes events')
		.option('--listen <HOST:PORT>', 'where a running server reaches its sidecar')
		.option(
			'--emit',
			'run even if the outbox is that of an app, whose subscribers get the examples',
		)
		.option('--json', 'print each check as JSON')
		.addHelpText('after', CHECK_EXAMPLES)
		.action(async (service: string, path: string | undefined, options: CheckArguments) => {
			const { check } = await import('./check.ts');
			process.exit(await check(service, path, options));
		});
}

const CHECK_EXAMPLES = `
Examples:
  flotilla contract check billing
  flotilla contract check billing --url http://127.0.0.1:8000 --listen 127.0.0.1:8001

It runs commands and delivers events, so give the server a database for tests.
With an outbox, that must be the configured database, and the app must not have run on it.
Exit codes: 0 no check has failed, 1 a check has failed, 2 nothing was sent`;

const IMPORT_EXAMPLES = `
Examples:
  flotilla contract import protos/library/v1/library.proto --out src/library.ts
  flotilla contract import github.json --name github --only 'issues/*' 'GET /user' --out src/github.ts

Everything that the contract does not express is listed on standard error, and at the top of the module.
Exit codes: 0 done, 2 nothing was written`;

const LOCK_EXAMPLES = `
Examples:
  flotilla contract lock
  flotilla contract lock --check

Keep the file in version control.
Exit codes: 0 done, 1 the lock is out of date, 2 there are no contracts`;

const DIFF_EXAMPLES = `
Examples:
  flotilla contract diff
  git show origin/main:contracts.lock.json | flotilla contract diff -
  flotilla contract diff --without GraphQL,gRPC
  flotilla contract diff v1/contracts.lock.json v2/contracts.lock.json

Exit codes: 0 nothing breaks, 1 a change breaks callers, 2 there is no lock or no contract`;

const EXAMPLES = `
Examples:
  flotilla contract export openapi --out openapi.json
  flotilla contract export openapi --check openapi.json
  flotilla contract export asyncapi src/contracts.ts --title Shop --version 2.1.0
  flotilla contract export proto --contract orders --out orders.proto

The output is deterministic, so it can be kept in version control.
Exit codes: 0 done, 1 the checked file is out of date, 2 there are no contracts`;
