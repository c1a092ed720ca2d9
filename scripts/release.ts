// `npm run release`: commits and tags the next version, and publishes all packages to the registry that npm is
// configured for. Run it again to continue after a failure.
import { fileURLToPath } from 'node:url';
import { publishedPackages } from './pack/package-files.ts';
import { outputOf, run } from './release/commands.ts';
import { inInstallOrder, publish } from './release/publish.ts';
import { repositoryUrlOf } from './release/repository-url.ts';
import { commitRelease, versionOf } from './release/version.ts';

const root = fileURLToPath(new URL('..', import.meta.url));

function reject(reason: string): never {
	throw new Error(`${reason} Nothing was changed or published.`);
}

function release(): string {
	// Somebody who adds --dry-run must not get a release.
	if (process.argv.length > 2 || process.env.npm_config_dry_run) {
		reject('This command has no options. For a rehearsal, run npm run soak -- release.');
	}
	if (outputOf(root, 'git', 'status', '--porcelain') !== '') {
		reject('The checkout has changes that are not committed.');
	}
	const repository =
		repositoryUrlOf(root) ??
		reject('The packages link to the remote `origin`, which has no web address. Set it.');
	if (outputOf(root, 'npm', 'whoami') === undefined) {
		reject('The registry has not accepted your credentials. Run npm login.');
	}
	commitRelease(root);
	const version = versionOf(root);
	run(root, process.execPath, 'scripts/pack.ts');
	for (const one of inInstallOrder(publishedPackages(root))) {
		publish(one, { root, version, repository });
	}
	return version;
}

try {
	console.log(`Published ${release()}. Push its commit and tag: git push --follow-tags`);
} catch (error) {
	console.error(`release: ${(error as Error).message}`);
	process.exitCode = 1;
}
