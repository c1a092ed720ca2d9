import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The directory of the platform's own packages, whose frames are hidden. */
const PLATFORM = new URL('../../../', import.meta.url).href;

/** Whether a stack frame is in Node.js, an installed package or the platform. */
export function isExternalFrame(line: string): boolean {
	return (
		/\(?node:/.test(line) ||
		/[\\/]node_modules[\\/]/.test(line) ||
		/<anonymous>\)?$/.test(line) ||
		line.includes(PLATFORM)
	);
}

/** Shortens the path in a stack frame, relative to the current directory. */
export function shortFrame(line: string): string {
	return line.replace(/file:\/\/[^\s)]+?(?=:\d+)/, (url) => {
		try {
			const path = fileURLToPath(url);
			const short = relative(process.cwd(), path);
			return short.length < path.length ? short : path;
		} catch {
			return url;
		}
	});
}

/** Removes all external frames from a stack. */
export function ownStack(stack: string): string {
	return stack
		.split('\n')
		.filter((line) => !/^\s+at /.test(line) || !isExternalFrame(line))
		.map(shortFrame)
		.join('\n');
}
