import type { AdminConnection, AdminPage, OperationDescription } from 'flotilla/admin';
import { nearest } from 'flotilla/internal';
import { describeOperations, inputFields, parseInput, tableOfItems } from 'flotilla/internal/admin';
import { table } from '../terminal/table.ts';
import { UsageError } from '../usage-error.ts';
import { connectTo } from './operations-port.ts';
import { type ListArguments, printList, printPage, reportFailures } from './print-page.ts';

export interface AdminArguments extends ListArguments {
	readonly instance?: string;
}

export async function describe(
	contract: string | undefined,
	options: AdminArguments,
): Promise<void> {
	printPage(await operationsOf(connectTo(options), contract), options, (operations) =>
		contract === undefined ? overview(operations) : operations.map(usage).join('\n\n'),
	);
}

export async function call(
	{
		contract,
		name,
		input: args,
	}: { readonly contract: string; readonly name: string; readonly input: readonly string[] },
	options: AdminArguments,
): Promise<void> {
	const app = connectTo(options);
	const { items: operations } = await operationsOf(app, contract);
	const operation = operations.find((one) => one.name === name);
	if (operation === undefined) {
		const similar = nearest(
			name,
			operations.map((one) => one.name),
		);
		throw new UsageError(`'${contract}' has no operation '${name}'. Did you mean '${similar}'?`);
	}
	const input = parseInput(operation, args);
	const nothing = operation.kind === 'query' ? 'No items.' : 'The command returned no items.';
	await printList(
		(page) => app.admin(`${contract}/${name}`, { ...page, instance: options.instance, input }),
		options,
		(items) => (items.length === 0 ? nothing : table(tableOfItems(items))),
	);
}

/** @throws {UsageError} No process that responds has the contract. */
async function operationsOf(
	app: AdminConnection,
	contract: string | undefined,
): Promise<AdminPage<OperationDescription>> {
	const page = await describeOperations(app, contract);
	if (page.items.length > 0) return page;
	reportFailures(page);
	const known = new Set((await describeOperations(app)).items.map((one) => one.contract));
	throw new UsageError(
		`The app has no admin operations for '${contract}'. It has them for: ${[...known].join(', ')}.`,
	);
}

function overview(operations: readonly OperationDescription[]): string {
	const rows = operations.map(({ contract, name, description }) => [contract, name, description]);
	const hint = 'To see the inputs, run: flotilla admin FEATURE';
	return `${table([['FEATURE', 'OPERATION', 'DESCRIPTION'], ...rows])}\n\n${hint}`;
}

function usage(operation: OperationDescription): string {
	const { contract, name, description, requiresService } = operation;
	const fields = inputFields(operation);
	const words = [
		contract,
		name,
		...fields.map((field) => field.usage),
		...(requiresService ? ['--service NAME'] : []),
	];
	const described = fields.flatMap((field) =>
		field.description ? [['  ', field.usage, field.description]] : [],
	);
	return [`flotilla admin ${words.join(' ')}`, `    ${description}`, table(described)]
		.join('\n')
		.trimEnd();
}
