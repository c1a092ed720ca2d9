import { readText } from './files.ts';

const QUERY = '?exports';

/** Returns the URL of a module that exports the content of a JSON file by default, and its keys by name. */
export function jsonModuleUrl(jsonUrl: string): string {
	return jsonUrl + QUERY;
}

/** Returns the source for a result of `jsonModuleUrl`; `undefined` for another URL. */
export function jsonModuleSource(url: string): string | undefined {
	if (!url.endsWith(`.json${QUERY}`)) return undefined;
	const jsonUrl = url.slice(0, -QUERY.length);
	const keys = keysOf(jsonUrl)
		.filter((key) => key !== 'default' && key.isWellFormed())
		.map((key) => JSON.stringify(key));
	// The simulator's parser compares each `const` and each export with all earlier declarations, which this order avoids.
	const named = [
		...keys.map((key, index) => `export { _${index} as ${key} };`),
		...keys.map((key, index) => `var _${index} = json[${key}];`),
	];
	const head = `import json from ${JSON.stringify(jsonUrl)} with { type: 'json' };`;
	return [head, 'export default json;', ...named].join('\n');
}

function keysOf(url: string): readonly string[] {
	try {
		const value = JSON.parse(readText(url).replace(/^\uFEFF/, ''));
		return typeof value === 'object' && !Array.isArray(value) ? Object.keys(value) : [];
	} catch {
		// Node reports what is wrong when it imports the file.
		return [];
	}
}
