// V8 finds some syntax errors that the parser of TypeScript lets pass, such as a name that is declared twice. Node names
// their place only when they end the process.

import { SourceMap } from 'node:module';
import type { Place } from './placed-error.ts';

interface Loaded {
	readonly url: string;
	/** JavaScript. */
	readonly code: string;
	readonly map?: string | undefined;
}

/** Node compiles a module right after loading it, so only the last one can have the error. */
let last: Loaded | undefined;

export function rememberLoaded(loaded: Loaded): void {
	last = loaded;
}

/** Returns the place of a syntax error in the last loaded ES module, by asking another Node; `undefined` if it is not there. */
export function placeOfSyntaxError({ message }: Error): Place | undefined {
	if (last === undefined) return undefined;
	const { url, code, map } = last;
	const { spawnSync } = process.getBuiltinModule('node:child_process');
	const { stderr } = spawnSync(process.execPath, ['--check', '--input-type=module'], {
		input: code,
		encoding: 'utf8',
		env: { ...process.env, NODE_OPTIONS: '' },
	});
	const [, line, indent = ''] = /^\[stdin\]:(\d+)\n.*\n([ \t]*)/m.exec(stderr ?? '') ?? [];
	if (line === undefined || !stderr.includes(message)) return undefined;
	if (map === undefined) return { url, line: Number(line) };
	const origin = new SourceMap(JSON.parse(map)).findOrigin(Number(line), indent.length + 1);
	return 'lineNumber' in origin ? { url, line: origin.lineNumber } : undefined;
}
