import { SourceMap } from 'node:module';
import { type Compiled, compile, isTypeScript } from '@flotilla/loader';
import { runOutside } from '../kernel/kernel.ts';

/**
 * Returns the lines of a module, from 1, at which a piece of its JavaScript begins. That lacks the types of the source, and
 * with an enum or a parameter property also its layout.
 */
export function linesWith(piece: string, url: string, source: string): readonly number[] {
	// The loader reads its cache from files, which a simulated process must not do.
	const { code, map } = runOutside(() => compiledOf(url, source));
	const sourceMap = map === undefined ? undefined : new SourceMap(JSON.parse(map));
	const lines: number[] = [];
	for (let index = code.indexOf(piece); index >= 0; index = code.indexOf(piece, index + 1)) {
		const before = code.slice(0, index).split('\n');
		const origin = sourceMap?.findOrigin(before.length, (before.at(-1) as string).length + 1);
		lines.push(origin !== undefined && 'lineNumber' in origin ? origin.lineNumber : before.length);
	}
	return lines;
}

function compiledOf(url: string, source: string): Pick<Compiled, 'code' | 'map'> {
	try {
		return isTypeScript(url) ? compile(url, source, true) : { code: source };
	} catch {
		// The file has been edited since it was loaded.
		return { code: '' };
	}
}
