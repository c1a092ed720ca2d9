// Kysely has no hook around its transactions, and each of its builders returns a new object. So a proxy follows those that lead to one.
import { Branch, runNested } from 'flotilla/internal';
import {
	Command,
	ConnectionBuilder,
	ControlledTransaction,
	ControlledTransactionBuilder,
	Kysely,
	type KyselyPlugin,
	type QueryId,
	TransactionBuilder,
} from 'kysely';

type Callback = (client: object) => Promise<unknown>;

const followed = [
	Kysely,
	ConnectionBuilder,
	TransactionBuilder,
	ControlledTransactionBuilder,
	Command,
];

/** A controlled transaction and a savepoint have no function, so their branch consists of the queries of their client. */
const branchesOfQueries = new WeakMap<QueryId, readonly Branch[]>();

/** Gives each transaction and savepoint of a client its own branch. */
export function withBranches<T extends object>(client: T, branches: readonly Branch[] = []): T {
	return new Proxy(client, {
		get(target, key) {
			const member: unknown = Reflect.get(target, key);
			// `fn` is a function with members.
			if (typeof member !== 'function' || key === 'fn' || key === 'constructor') return member;
			return (...args: unknown[]) => {
				const call = (...given: unknown[]) => within(branches, () => member.apply(target, given));
				if (key === 'execute') return execute(target, { call, args, branches });
				const result = call(...args);
				if (!followed.some((kind) => result instanceof kind)) return result;
				const opens = key === 'startTransaction' || key === 'savepoint';
				return withBranches(result, opens ? [...branches, new Branch()] : branches);
			};
		},
	});
}

/** Runs the statement of a query in the branches of the client that has built it. */
export function inBranchesOf<T>(query: QueryId, work: () => T): T {
	return within(branchesOfQueries.get(query) ?? [], work);
}

interface Execution {
	readonly call: (...args: unknown[]) => Promise<unknown>;
	readonly args: readonly unknown[];
	readonly branches: readonly Branch[];
}

async function execute(builder: object, { call, args, branches }: Execution): Promise<unknown> {
	const [callback, ...rest] = args as [Callback, ...unknown[]];
	if (builder instanceof TransactionBuilder) return await runNested(callback, call);
	if (builder instanceof ConnectionBuilder)
		return await call((client: object) => callback(withBranches(client)), ...rest);
	const result = await call(...args);
	if (!(result instanceof ControlledTransaction)) return result;
	return withBranches(result.withPlugin(noting(branches)), branches);
}

function noting(branches: readonly Branch[]): KyselyPlugin {
	return {
		transformQuery({ node, queryId }) {
			branchesOfQueries.set(queryId, branches);
			return node;
		},
		transformResult: async ({ result }) => result,
	};
}

function within<T>(branches: readonly Branch[], work: () => T): T {
	return branches.reduceRight((inner, branch) => () => branch.run(inner), work)();
}
