import { posix } from 'node:path';
import type { Finding } from './finding.ts';
import { importsOf, isRelative } from './imports.ts';
import { isTest, type Repository, type SourceFile } from './repository.ts';

/** The folders of a package from the bottom to the top: each imports itself and those before it. */
export const LAYERS: Readonly<Record<string, readonly string[]>> = {
	'packages/flotilla/src/': [
		'errors',
		'host',
		'context',
		'telemetry',
		'contract',
		'database',
		'node',
		'transport',
		'call',
		'client',
		'work',
		'authentication',
		'service',
		'features/events',
		'features/event-streaming',
		'features/projections',
		'features/connectors',
		'features/jobs',
		'features/two-phase-commit',
		'features/sagas',
		'features/crdt',
		'features/event-sourcing',
		'features/consensus',
		'features/byzantine',
		'features/replication',
		'features/locks',
		'testing',
		'run',
	],
	'packages/simulator/src/': [
		'kernel',
		'network',
		'disk',
		'cryptography',
		'database',
		'globals',
		'drive',
		'modules',
		'machine',
		'scenario',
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
	return Object.entries(LAYERS).flatMap(([src, folders]) =>
		sources
			.filter(({ path }) => path.startsWith(src))
			.flatMap((file) => checkFile(file, src, [LIMITS, ...folders])),
	);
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
		const complaint = judge(layers, layer, layerOf(target.slice(src.length)), specifier);
		return complaint ? [{ path, line, ...complaint }] : [];
	});
}

function judge(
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
