import { posix } from 'node:path';
import type { Finding } from './finding.ts';
import { importsOf, isRelative } from './imports.ts';
import { isTest, type Repository, type SourceFile } from './repository.ts';

const CORE = 'packages/flotilla/src/';

const REPLICATION = ['replication.ts', 'internal-replication.ts'];

/** The optional features of the core, each with the only other files and layers that may import it. */
const OPTIONAL: Readonly<Record<string, readonly string[]>> = {
	'features/projections': ['projections.ts'],
	'features/connectors': ['connectors.ts', 'internal-connectors.ts'],
	'features/event-sourcing': ['event-sourcing.ts', 'testing'],
	'features/locks': ['locks.ts'],
	'features/crdt': ['crdt.ts'],
	'features/sessions': ['sessions.ts'],
	'features/bucket': ['bucket.ts'],
	'features/shards': ['shards.ts', 'internal-shards.ts'],
	'features/consensus': ['features/byzantine', 'features/replication', ...REPLICATION],
	'features/byzantine': ['byzantine.ts'],
	'features/replication': REPLICATION,
};

/** The directories of a package from the bottom to the top: each imports itself and those before it. */
export const LAYERS: Readonly<Record<string, readonly string[]>> = {
	[CORE]: [
		'errors',
		'host',
		'context',
		'telemetry',
		'contract',
		'sql',
		'database',
		'node',
		'transport',
		'call',
		'client',
		'work',
		'admin',
		'service',
		'features/events',
		'features/event-streaming',
		'features/jobs',
		'features/two-phase-commit',
		'features/sagas',
		...Object.keys(OPTIONAL),
		'testing',
		'run',
	],
	'packages/simulator/src/': [
		'kernel',
		'network',
		'disk',
		'cryptography',
		'database',
		'snapshot',
		'globals',
		'drive',
		'modules',
		'machine',
		'recording',
		'checks',
		'story',
		'coverage',
		'scenario',
		'workload',
		'oracles',
		'simulation',
		'findings',
		'batch',
		'cores',
	],
	'packages/protocols/src/': ['autoscaling', 'core', 'log', 'raft', 'paxos', 'pbft', 'crdt'],
};

const REAL_WORLD = 'node';

/** Every bound of a package, needed everywhere: the one file in `src` that is a layer. */
const LIMITS = 'limits.ts';

/** Each directory in this one is a layer. */
const FEATURES = 'features/';

/** The layer of a path below `src`; undefined for an entry point in `src` itself. */
function layerOf(path: string): string | undefined {
	if (path === LIMITS) return LIMITS;
	const end = path.indexOf('/', path.startsWith(FEATURES) ? FEATURES.length : 0);
	return end < 0 ? undefined : path.slice(0, end);
}

/** Inside the packages with layers, imports point downwards only. */
export function checkLayers({ sources }: Repository): Finding[] {
	return Object.entries(LAYERS).flatMap(([src, directories]) =>
		sources
			.filter(({ path }) => path.startsWith(src))
			.flatMap((file) => [
				...checkFile(file, src, [LIMITS, ...directories]),
				...(src === CORE ? checkOptional(file) : []),
			]),
	);
}

/** An optional feature is loaded only through its entry point. Type imports count, so that its types stay out too. */
function checkOptional(file: SourceFile): Finding[] {
	const { path } = file;
	if (isTest(path)) return [];
	const own = layerOf(path.slice(CORE.length)) ?? path.slice(CORE.length);
	return importsOf(file).flatMap(({ specifier, line }) => {
		const target = isRelative(specifier)
			? layerOf(posix.join(posix.dirname(path), specifier).slice(CORE.length))
			: undefined;
		const isForbidden = specifier.startsWith('@flotilla/protocols')
			? !(own in OPTIONAL) && own !== 'crdt.ts'
			: target !== undefined && target !== own && OPTIONAL[target]?.includes(own) === false;
		// The client of operators needs every admin contract, but no code of a feature.
		const isAdminContract = own === 'admin.ts' && specifier.endsWith('/admin-contract.ts');
		if (!isForbidden || isAdminContract) return [];
		const problem = `${own} imports ${target ?? specifier}, which is optional`;
		return { path, line, problem, remedy: 'let a value of the feature carry what is needed' };
	});
}

function checkFile(file: SourceFile, src: string, layers: readonly string[]): Finding[] {
	const { path } = file;
	const layer = layerOf(path.slice(src.length));
	if (layer === undefined) return [];
	if (!layers.includes(layer)) {
		const problem = `${layer}/ is no known layer`;
		return [{ path, line: 1, problem, remedy: 'give it its place in scripts/tidy/layers.ts' }];
	}
	if (isTest(path)) return [];
	return importsOf(file).flatMap(({ specifier, line }) => {
		if (!isRelative(specifier)) return [];
		const target = posix.join(posix.dirname(path), specifier);
		if (!target.startsWith(src)) return [];
		const complaint = check(layers, layer, layerOf(target.slice(src.length)), specifier);
		return complaint ? [{ path, line, ...complaint }] : [];
	});
}

function check(
	layers: readonly string[],
	layer: string,
	target: string | undefined,
	specifier: string,
) {
	if (target === undefined) {
		const remedy = 'import the file that holds it, not an entry point';
		return { problem: `${layer}/ imports ${specifier}, an entry point above it`, remedy };
	}
	if (target === layer) return undefined;
	if (target === REAL_WORLD) {
		if (layer === 'run') return undefined;
		const remedy = 'take a Host as an argument; only run/ and tests choose the real world';
		return { problem: `${layer}/ imports the real world (node/)`, remedy };
	}
	if (layers.indexOf(target) < layers.indexOf(layer)) return undefined;
	const remedy = `move what both need below, or let ${target}/ hand it in`;
	return { problem: `${layer}/ imports ${target}/, which stands above it`, remedy };
}
