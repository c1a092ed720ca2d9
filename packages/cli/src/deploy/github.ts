import { repositoryOf } from '../image/reference.ts';
import { type Files, yamlOf } from './files.ts';
import type { Release } from './release.ts';

const expression = (text: string): string => `\${{ ${text} }}`;
const script = (...lines: readonly string[]): string => `${lines.join('\n')}\n`;

const INSTALL = [
	{ uses: 'actions/checkout@v5', with: { 'fetch-depth': 0 } },
	{ uses: 'actions/setup-node@v5', with: { 'node-version': 26 } },
	{ run: 'npm ci' },
];

const POSTGRES = {
	image: 'postgres:17',
	env: { POSTGRES_HOST_AUTH_METHOD: 'trust' },
	ports: ['5432:5432'],
	options: '--health-cmd "pg_isready -h 127.0.0.1" --health-interval 2s --health-retries 30',
};

/** Describes a workflow of GitHub Actions that checks each change, and rolls `main` out by `k8s/rollout.sh`. */
export function githubFiles(release: Release): Files {
	return {
		'deploy.yaml': yamlOf({
			name: `Deploy ${release.app}`,
			on: { pull_request: {}, push: { branches: ['main'] } },
			permissions: { contents: 'read' },
			// Rollouts keep the order of their commits.
			concurrency: `deploy-${expression('github.ref')}`,
			jobs: { check: checkJob(release), deploy: deployJob(release) },
		}),
	};
}

function checkJob({ storage, arguments: ofApp }: Release): object {
	const migrate = ['npx flotilla migrate', ...ofApp].join(' ');
	const hasOld = "hashFiles('.flotilla/old/package.json') != ''";
	return {
		'runs-on': 'ubuntu-latest',
		...(storage === 'postgres' && { services: { postgres: POSTGRES } }),
		steps: [
			...INSTALL,
			{ run: 'npm test' },
			{ run: 'npx flotilla contract lock --check' },
			{
				name: 'Check out the version before, if there is one',
				env: { OLD: expression('github.event.pull_request.base.sha || github.event.before') },
				run: 'if git cat-file -e "$OLD"; then git worktree add --detach .flotilla/old "$OLD"; fi',
			},
			{
				name: 'No contract breaks its callers',
				if: "hashFiles('.flotilla/old/contracts.lock.json') != ''",
				run: 'npx flotilla contract diff .flotilla/old/contracts.lock.json',
			},
			{
				name: 'The migrations run, and the version before still starts',
				if: hasOld,
				env:
					storage === 'postgres'
						? { FLOTILLA_DATABASE: 'postgres://postgres@127.0.0.1:5432/postgres' }
						: { FLOTILLA_DATA: `${expression('runner.temp')}/data` },
				run: script(
					`(cd .flotilla/old && ${migrate})`,
					migrate,
					`(cd .flotilla/old && ${migrate} --check)`,
				),
			},
			{
				name: 'Both versions work together',
				if: hasOld,
				run: 'npx flotilla sim --rollout .flotilla/old .',
			},
		],
	};
}

function deployJob({ image }: Release): object {
	const repository = repositoryOf(image);
	// Without the name of a host, Docker uses its own registry.
	const registry = /^[^/]*[.:][^/]*(?=\/)/.exec(repository) ?? [];
	const secrets = (...names: readonly string[]) =>
		Object.fromEntries(names.map((name) => [name, expression(`secrets.${name}`)]));
	return {
		if: "github.event_name == 'push'",
		needs: 'check',
		'runs-on': 'ubuntu-latest',
		environment: 'production',
		env: { IMAGE: `${repository}:${expression('github.sha')}` },
		steps: [
			...INSTALL,
			{ run: 'npx flotilla image --tag "$IMAGE"' },
			{
				name: 'Publish the image',
				env: secrets('REGISTRY_USER', 'REGISTRY_PASSWORD'),
				run: script(
					[
						'printenv REGISTRY_PASSWORD | docker login --username "$REGISTRY_USER" --password-stdin',
						...registry,
					].join(' '),
					'docker push "$IMAGE"',
				),
			},
			{
				name: 'Migrate, roll out, and roll back after a failure',
				env: {
					...secrets('KUBECONFIG_TEXT'),
					KUBECONFIG: `${expression('runner.temp')}/kubeconfig`,
				},
				run: script(
					'(umask 077 && printenv KUBECONFIG_TEXT > "$KUBECONFIG")',
					'sh k8s/rollout.sh "$IMAGE"',
				),
			},
		],
	};
}
