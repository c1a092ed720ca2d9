import { spawnSync } from 'node:child_process';
import type { Link } from '../markdown/links.ts';

const PICTURE = /\.(?:png|svg)$/;

/** Returns the web address of the remote `origin` of a checkout; `undefined` if it has none, or a local one. */
export function repositoryUrlOf(root: string): string | undefined {
	const { stdout } = spawnSync('git', ['remote', 'get-url', 'origin'], {
		cwd: root,
		encoding: 'utf8',
	});
	return webUrlOf(stdout.trim());
}

/** Converts the address of a Git remote. Leaves out its credentials, because the result is published. */
export function webUrlOf(remote: string): string | undefined {
	const url = URL.parse(remote.replace(/^([\w.-]+@[\w.-]+):/, 'ssh://$1/'));
	if (url === null || !['https:', 'ssh:'].includes(url.protocol)) return undefined;
	const host = url.protocol === 'ssh:' ? url.hostname : url.host;
	return `https://${host}${url.pathname.replace(/(?:\.git)?\/?$/, '')}`;
}

/** Returns the address of the target of a link at a revision, in the form of GitHub and GitLab. */
export function fileUrlOf(repository: string, revision: string, { path, anchor }: Link): string {
	const view = PICTURE.test(path) ? 'raw' : 'blob';
	return `${repository}/${view}/${revision}/${path}${anchor && `#${anchor}`}`;
}
