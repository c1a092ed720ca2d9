import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ended, inDirectory, startWith } from '../sim/testing-command.ts';
import { parseImage, repositoryOf } from './reference.ts';

test('an image names one version', () => {
	for (const version of [':1.4.0', `@sha256:${'a'.repeat(64)}`]) {
		assert.equal(
			repositoryOf(parseImage(`r.example:5000/a/shop${version}`)),
			'r.example:5000/a/shop',
		);
	}
	assert.equal(repositoryOf(parseImage('shop:14')), 'shop');
	for (const text of ['shop', 'shop:latest', 'r.example:5000/shop']) {
		assert.throws(() => parseImage(text), /'latest'/);
	}
	for (const text of ['', 'Shop:1', '--shop:1', 'shop:1;ls']) {
		assert.throws(() => parseImage(text), /Write an image/);
	}
});

test('without a builder, the command names the three that would do', () =>
	inDirectory({ Dockerfile: '' }, async (cwd) => {
		const { code, stderr } = await ended(
			startWith({ cwd, variables: { PATH: cwd } }, 'image', '--tag', 'a:1'),
		);
		assert.equal(code, 2);
		assert.match(stderr, /docker, podman, buildah/);
	}));
