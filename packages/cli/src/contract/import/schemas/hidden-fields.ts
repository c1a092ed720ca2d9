// An object drops a `readOnly` or `writeOnly` field that it lacks. But one that keeps unknown fields would let it pass.
import { alternativesOf, type Definitions, nodesIn, type SchemaNode } from './schema-node.ts';

/**
 * Makes such objects reject these fields, in place.
 *
 * @param unions Those in which a value of one alternative may pass as another.
 */
export function keepHiddenFieldsOut(
	nodes: readonly SchemaNode[],
	unions: readonly SchemaNode[],
	definitions: Definitions,
): void {
	if (!nodes.some(({ hidden }) => hidden)) return;
	for (const node of nodes) forbid(node, node.hidden ?? []);
	const hides = (node: SchemaNode): boolean =>
		nodesIn([node], definitions)
			.values()
			.some(({ hidden }) => hidden);
	const numbers = new Map(nodes.map((node, index) => [node, index]));
	const seen = new Set<string>();
	// Each entry has the schemas that may describe one place of a value.
	const pending = unions.map((union): readonly SchemaNode[] => [union]);
	for (const schemas of pending) {
		const all = [...new Set(schemas.flatMap((one) => alternativesOf(one, definitions)))];
		const key = all.map((one) => numbers.get(one)).join();
		if (all.length < 2 || seen.has(key)) continue;
		seen.add(key);
		const objects = all.filter(({ type }) => type === 'object');
		const fields = Map.groupBy(
			objects.flatMap(({ properties = {} }) => Object.entries(properties)),
			([name]) => name,
		);
		const names = objects.flatMap(({ hidden = [] }) => hidden);
		for (const [name, entries] of fields) {
			const own = entries.map(([, field]) => field);
			if (!own.some(hides)) continue;
			names.push(name);
			pending.push(own);
		}
		for (const object of objects) forbid(object, names);
		pending.push(all.flatMap(({ items }) => (items ? [items] : [])));
	}
}

function forbid(object: SchemaNode, names: readonly string[]): void {
	if (!object.additionalProperties || names.length === 0) return;
	const missing = names.filter((name) => !Object.hasOwn(object.properties ?? {}, name));
	object.properties = {
		...object.properties,
		...Object.fromEntries(missing.map((name) => [name, { anyOf: [] }])),
	};
}
