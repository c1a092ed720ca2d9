import { toJavaScript } from '@flotilla/loader';
import { rejectStatefulPrismaDefaults } from './prisma-defaults.ts';

/** The source of a module, the same for every incarnation. */
export interface Source {
	readonly format: string;
	readonly source: string | Uint8Array;
}

export function textOf(source: Source['source']): string {
	return typeof source === 'string' ? source : new TextDecoder().decode(source);
}

/** Turns TypeScript into JavaScript, once for all incarnations. */
export function compilable(url: string, format: string, content: unknown): Source {
	if (format.startsWith('commonjs')) {
		throw new TypeError(
			`${url} is a CommonJS module, which Node shares between all processes of a simulation. ` +
				'Make it an ES module, or a package in node_modules if it keeps nothing; for names there is ' +
				'crypto.randomUUID().',
		);
	}
	const bytes = content as string | Uint8Array;
	if (format === 'module' || format === 'module-typescript') {
		const text = textOf(bytes);
		rejectStatefulPrismaDefaults(url, text);
		return { format: 'module', source: format === 'module' ? text : toJavaScript(url, text) };
	}
	return { format, source: bytes };
}
