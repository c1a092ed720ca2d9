// Kysely copies the count of a write into its result at once, so every write would wait for the server. But it passes on
// the rows of a statement with `returning` untouched. So a write claims to have one, and its row is the usual result.
import {
	CamelCasePlugin,
	type CompiledQuery,
	DeleteResult,
	InsertResult,
	type KyselyPlugin,
	ParseJSONResultsPlugin,
	PostgresQueryCompiler,
	type QueryId,
	type QueryResult,
	ReturningNode,
	type RootOperationNode,
	UpdateResult,
} from 'kysely';
import { type LazyMember, lazyMember } from '../lazy-member.ts';

const claimedReturning = ReturningNode.create([]);

export const withAffectedRows: LazyMember<'numAffectedRows'> = lazyMember('numAffectedRows');

/** The result of each kind of write, and its property with the count. */
const results = {
	InsertQueryNode: {
		empty: () => new InsertResult(undefined, 0n),
		withCount: lazyMember('numInsertedOrUpdatedRows'),
	},
	UpdateQueryNode: {
		empty: () => new UpdateResult(0n, undefined),
		withCount: lazyMember('numUpdatedRows'),
	},
	DeleteQueryNode: { empty: () => new DeleteResult(0n), withCount: lazyMember('numDeletedRows') },
};

type WriteNode = Extract<RootOperationNode, { readonly kind: keyof typeof results }>;

const isWrite = (node: RootOperationNode): node is WriteNode => node.kind in results;

/** Compiles as usual, and then adds the claim. The SQL does not change. */
export class LazyCountCompiler extends PostgresQueryCompiler {
	override compileQuery(node: RootOperationNode, queryId: QueryId): CompiledQuery {
		const compiled = super.compileQuery(node, queryId);
		if (!isWrite(node) || node.returning !== undefined || node.explain !== undefined)
			return compiled;
		return { ...compiled, query: { ...node, returning: claimedReturning } };
	}
}

const lazyResults = new WeakSet<QueryResult<unknown>>();

/** Returns the result of a write whose `returning` is only claimed; otherwise `undefined`. */
export function lazyResult<Row>(
	node: RootOperationNode,
	count: () => bigint,
): QueryResult<Row> | undefined {
	if (!isWrite(node) || node.returning !== claimedReturning) return undefined;
	const { empty, withCount } = results[node.kind];
	const result = withAffectedRows({ rows: [withCount(empty(), count) as Row] }, count);
	lazyResults.add(result);
	return result;
}

/** Kysely's own plugins only convert rows, but would read the count while they copy it. Other plugins may need it. */
export function skippingLazyResults(plugin: KyselyPlugin): KyselyPlugin {
	if (!(plugin instanceof CamelCasePlugin || plugin instanceof ParseJSONResultsPlugin))
		return plugin;
	return {
		transformQuery: (args) => plugin.transformQuery(args),
		transformResult: async (args) =>
			lazyResults.has(args.result) ? args.result : await plugin.transformResult(args),
	};
}
