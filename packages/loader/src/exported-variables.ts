const TOKEN = /[\p{ID_Continue}$]+|\S/gu;
const NAME = /^[\p{ID_Start}$_]/u;
const DECLARES: ReadonlySet<string> = new Set(['const', 'let', 'var']);

/**
 * Returns the names that `export const`, `let` and `var` declare, also after a comma and in patterns. It may also return
 * those in the default values of a pattern.
 *
 * @param masked JavaScript: see `mask`.
 */
export function exportedVariables(masked: string): readonly string[] {
	const tokens = masked.match(TOKEN) ?? [];
	const names: string[] = [];
	let [depth, isExported, isBinding] = [0, false, false];
	for (const [index, token] of tokens.entries()) {
		if ('([{'.includes(token)) depth++;
		else if (')]}'.includes(token)) depth--;
		else if (isBinding && NAME.test(token) && tokens[index + 1] !== ':') names.push(token);
		if (depth > 0) continue;
		// Without semicolons, only the next statement ends a declaration.
		const isImport = token === 'import' && !'.('.includes(tokens[index + 1] ?? '');
		if (token === ';' || isImport) isExported = false;
		else if (DECLARES.has(token) && tokens[index - 1] !== '.')
			isExported = tokens[index - 1] === 'export';
		isBinding = isExported && (token === ',' || DECLARES.has(token));
	}
	return names;
}
