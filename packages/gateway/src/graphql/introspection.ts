import { type GraphQLSchema, getIntrospectionQuery } from 'graphql';
import { Documents } from './documents.ts';
import { execute } from './execution.ts';
import type { BoundOperation, OperationPlan } from './operation-plan.ts';
import { RequestCost } from './request-cost.ts';

/** Tools also ask for `__typename` in each object. */
const MARGIN = 1.5;

/** Whether an operation asks for `__schema`, and for nothing but introspection. */
export function readsOnlySchema({ root: { fields } }: BoundOperation): boolean {
	return (
		fields.every(({ definition }) => definition.name.startsWith('__')) &&
		fields.some(({ definition }) => definition.name === '__schema')
	);
}

/** The cost of reading a whole schema once. It grows with the app, and a client has no way to read it in parts. */
export async function costOfSchema(schema: GraphQLSchema): Promise<number> {
	const text = getIntrospectionQuery({
		specifiedByUrl: true,
		directiveIsRepeatable: true,
		schemaDescription: true,
		inputValueDeprecation: true,
		oneOf: true,
	});
	const cost = new RequestCost(Infinity, () => undefined);
	const documents = new Documents(schema, { introspection: true });
	const { operations } = documents.prepare(text, cost) as { operations: readonly OperationPlan[] };
	const ofDocument = cost.spent;
	await execute(operations[0]?.bind(undefined, documents.options) as BoundOperation, { cost });
	return (cost.spent - ofDocument) * MARGIN;
}
