import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { node } from './shop-kind.ts';

const MAIN = 'src/checkout/flotilla-process.ts';
const OUT = '.flotilla/built-shop';

const pathOf = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));

/** Starts the full shop as an image does. */
export const builtShopCommand: readonly string[] = [
	...node,
	pathOf(`${OUT}/node_modules/flotilla/bin/flotilla.js`),
	'run',
	pathOf(`${OUT}/${MAIN}`),
];

/** Runs `flotilla build` with the shop's flags of V8, on which the compile cache depends. */
export function buildShop(): void {
	const launcher = pathOf('../packages/flotilla/bin/flotilla.js');
	const args = [...node.slice(1), launcher, 'build', pathOf(MAIN), '--out', pathOf(OUT)];
	execFileSync(process.execPath, args);
}
