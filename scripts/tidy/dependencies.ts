import type { Finding } from './finding.ts';
import type { LockedPackage, Repository } from './repository.ts';

const LICENCES = new Set([
	'0BSD',
	'Apache-2.0',
	'BSD-2-Clause',
	'BSD-3-Clause',
	'BlueOak-1.0.0',
	'CC0-1.0',
	'ISC',
	'MIT',
	// The first of the four agreements that make up Python-2.0.
	'PSF-2.0',
	'Python-2.0',
	'Unlicense',
]);
const LICENCES_FOR_DEVELOPMENT = new Set([...LICENCES, 'MPL-2.0']);

/**
 * Packages for development with an install script that somebody has read. `scripts/setup.mjs` does not run it. That of
 * protobufjs only warns about versions; `@grpc/grpc-js`, with which tests call gRPC, needs the package.
 */
const KNOWN_SCRIPTS = new Set(['node_modules/protobufjs']);

/** Third-party packages run no install scripts, are tied to no registry, and have known licences. */
export function checkDependencies({ locked }: Repository): Finding[] {
	return Object.entries(locked)
		.filter(([path, { link }]) => path.includes('node_modules/') && !link)
		.flatMap(([path, entry]) =>
			complaintsAbout(path, entry).map((complaint) => ({
				path: `${path.startsWith('benchmarks/') ? 'benchmarks/' : ''}package-lock.json`,
				line: 1,
				problem: `${path} ${complaint}`,
				remedy: 'choose another package, or decide in scripts/tidy/dependencies.ts and say why',
			})),
		);
}

function complaintsAbout(path: string, entry: LockedPackage): string[] {
	const { dev, devOptional, license = 'UNKNOWN', resolved, hasInstallScript } = entry;
	const complaints: string[] = [];
	const isKnown = (dev || devOptional) && KNOWN_SCRIPTS.has(path);
	if (hasInstallScript && !isKnown) complaints.push('has an install script');
	if (resolved?.startsWith('http')) complaints.push('has a download address');
	if (!permits(license, dev ? LICENCES_FOR_DEVELOPMENT : LICENCES)) {
		complaints.push(`has the licence ${license}`);
	}
	return complaints;
}

/** `A OR B` needs one allowed licence, `A AND B` needs both. */
function permits(expression: string, allowed: ReadonlySet<string>): boolean {
	return expression
		.replace(/[()]/g, '')
		.split(' OR ')
		.some((part) => part.split(' AND ').every((name) => allowed.has(name.trim())));
}
