import type { Command } from 'commander';
import type { ImageOptions } from './image.ts';
import { parseImage } from './reference.ts';

/** `flotilla image`: builds the one container image of all processes. */
export function addImage(cli: Command): void {
	cli
		.command('image')
		.description('Build a container image with docker, podman or buildah')
		.argument('[APP]', 'a directory with the app and its Dockerfile')
		.requiredOption('--tag <IMAGE>', 'the name and tag of the image', parseImage)
		.option('--base <IMAGE>', 'a base image with Node and npm (default: that of the Dockerfile)')
		.option('--context <DIRECTORY>', 'the directory that the Dockerfile copies from (default: APP)')
		.option('--json', 'print the image and its builder as JSON')
		.addHelpText('after', EXAMPLES)
		.action(async (path: string | undefined, options: ImageOptions) => {
			const { buildImage } = await import('./image.ts');
			process.exitCode = await buildImage(path, options);
		});
}

const EXAMPLES = `
Examples:
  flotilla image --tag registry.example/shop:1.4.0
  flotilla image --tag shop:1.4.0 --base node:26-trixie-slim

Exit codes: 0 built, 1 the build failed, 2 there is no builder or no Dockerfile`;
