import { type Channel, channel } from 'node:diagnostics_channel';

/** Gets the paths that decide what is loaded and are no modules: each tsconfig.json, and files that an import missed. */
export const consultedPaths: Channel = channel('flotilla:loader-path');

/** The directory of the platform's packages, if they run from their sources. */
const checkout = import.meta.url.endsWith('.ts')
	? new URL('../../', import.meta.url).href
	: undefined;

/** Whether a URL names a TypeScript file that may be an ES module. */
export function isTypeScript(url: string): boolean {
	return /^file:[^?#]*\.(?:m?ts|tsx)(?:[?#]|$)/.test(url);
}

export function isInstalled(url: string): boolean {
	return url.includes('/node_modules/');
}

/** Whether a URL names a file of the user: any TypeScript, or JavaScript that is not installed. */
export function isSource(url: string): boolean {
	if (!url.startsWith('file:') || isPlatform(url)) return false;
	return !isInstalled(url) || isTypeScript(url);
}

function isPlatform(url: string): boolean {
	if (checkout === undefined || !url.startsWith(checkout)) return false;
	return /^(?:engines\/)?[^/]+\/(?:src|bin)\//.test(url.slice(checkout.length));
}
