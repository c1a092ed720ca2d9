// `node scripts/tidy.ts`: the rules of this repository that no linter knows. One rule, one file.
import { fileURLToPath } from 'node:url';
import { checkDependencies } from './tidy/dependencies.ts';
import { show } from './tidy/finding.ts';
import { checkLayers } from './tidy/layers.ts';
import { checkLinks } from './tidy/links.ts';
import { checkManifests } from './tidy/manifests.ts';
import { checkNames } from './tidy/names.ts';
import { checkPackages, checkPlaces } from './tidy/packages.ts';
import { readRepository } from './tidy/repository.ts';
import { checkState } from './tidy/state.ts';
import { checkWords } from './tidy/words.ts';

const RULES = [
	checkLayers,
	checkPackages,
	checkPlaces,
	checkState,
	checkNames,
	checkWords,
	checkLinks,
	checkManifests,
	checkDependencies,
];

const repository = readRepository(fileURLToPath(new URL('..', import.meta.url)));
const findings = RULES.flatMap((rule) => rule(repository));
for (const finding of findings) console.log(show(finding));
console.log(`tidy: ${repository.sources.length} files, ${findings.length} findings`);
process.exitCode = findings.length === 0 ? 0 : 1;
