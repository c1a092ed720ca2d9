import { kyselyAdapter } from '@better-auth/kysely-adapter';
import type { BetterAuthOptions, DBAdapter } from 'better-auth';
import type { Reader, Writer } from 'flotilla';
import {
	type CompiledQuery,
	type DatabaseConnection,
	DummyDriver,
	type IdentifierNode,
	Kysely,
	PostgresAdapter,
	PostgresIntrospector,
	PostgresQueryCompiler,
	type QueryResult,
} from 'kysely';
import { isDuplicate, rejectionOf } from './duplicates.ts';
import { type Execute, Journal, type Transactions } from './journal.ts';
import type { Tables } from './tables.ts';

/** The object ids of `bigint`, `integer` and `double precision`, whose values PostgreSQL sends as text. */
const NUMBER_TYPES: ReadonlySet<unknown> = new Set([20, 23, 701]);

export interface AdapterParts {
	readonly transactions: Transactions;
	readonly dialect: Reader['dialect'];
	readonly tables: Tables;
	/** Returns the function that runs in the transaction of a model's new row. */
	readonly hookOf: (model: string) => ((row: never, t: Writer) => unknown) | undefined;
}

/** Returns the database of Better Auth: its own adapter for Kysely, whose statements run in the transactions of a service. */
export function serviceAdapter(options: BetterAuthOptions, parts: AdapterParts): DBAdapter {
	const { transactions, hookOf } = parts;
	// The type `sqlite` stores times as text and booleans as numbers, which suits both engines.
	const adapterOn = (execute: Execute): DBAdapter =>
		kyselyAdapter(kyselyOn(execute, parts), { type: 'sqlite' })(options);
	const direct = adapterOn(({ isWrite, run }) =>
		isWrite ? transactions.write(run) : transactions.read(run),
	);
	const transaction: DBAdapter['transaction'] = (work) =>
		Journal.run(transactions, (journal) => {
			const adapter = adapterOn(journal.execute);
			const create: DBAdapter['create'] = async (request) => {
				const row = await adapter.create<Record<string, unknown>, never>(request);
				const hook = hookOf(request.model);
				if (hook !== undefined) journal.onCommit((t) => hook(row, t));
				return row;
			};
			// A nested transaction joins this one, and must not lose the hooks.
			const joined: DBAdapter = { ...adapter, create, transaction: (inner) => inner(joined) };
			return work(joined);
		});
	return {
		...direct,
		// Without this, Better Auth would take a failed transaction for one that has kept its writes.
		options: direct.options && {
			...direct.options,
			adapterConfig: { ...direct.options.adapterConfig, transaction },
		},
		transaction,
		create: (request) =>
			hookOf(request.model) === undefined
				? direct.create(request)
				: transaction((adapter) => adapter.create(request)),
	};
}

function kyselyOn(execute: Execute, { dialect, tables }: AdapterParts): Kysely<unknown> {
	const connection: DatabaseConnection = {
		async executeQuery<Row>(query: CompiledQuery): Promise<QueryResult<Row>> {
			const isWrite = query.query.kind !== 'SelectQueryNode';
			const { columns, rows, changes } = await execute({
				isWrite,
				async run(t) {
					const result = await t.query(query.sql, query.parameters as never);
					// To read the count of a write costs a round trip.
					const hasCount = isWrite && !('returning' in query.query && query.query.returning);
					return {
						columns: result.columns,
						rows: result.rows,
						changes: hasCount ? result.changes : 0,
					};
				},
			}).catch((error: unknown) => {
				throw isDuplicate(error) ? rejectionOf(error, query.query.kind) : error;
			});
			const rowOf = (values: readonly unknown[]) =>
				Object.fromEntries(
					columns.map(({ name, type }, at) => [
						tables.fieldOf(name),
						values[at] !== null && NUMBER_TYPES.has(type) ? Number(values[at]) : values[at],
					]),
				) as Row;
			return { rows: rows.map(rowOf), numAffectedRows: BigInt(changes) };
		},
		streamQuery() {
			throw new TypeError('Better Auth cannot stream rows.');
		},
	};
	return new Kysely({
		dialect: {
			createDriver: () =>
				Object.assign(new DummyDriver(), { acquireConnection: async () => connection }),
			createQueryCompiler: () => new PortableCompiler(dialect, tables),
			createAdapter: () => new PostgresAdapter(),
			createIntrospector: (db) => new PostgresIntrospector(db),
		},
	});
}

/** The statements of Better Auth differ between the engines only in their placeholders. */
class PortableCompiler extends PostgresQueryCompiler {
	readonly #dialect: Reader['dialect'];
	readonly #tables: Tables;

	constructor(dialect: Reader['dialect'], tables: Tables) {
		super();
		this.#dialect = dialect;
		this.#tables = tables;
	}

	protected override visitIdentifier(node: IdentifierNode): void {
		super.visitIdentifier({ ...node, name: this.#tables.storedName(node.name) });
	}

	protected override getCurrentParameterPlaceholder(): string {
		return this.#dialect === 'sqlite' ? '?' : super.getCurrentParameterPlaceholder();
	}
}
