import { cpSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { environmentOf, must } from './commands.ts';
import { root } from './consumer.ts';
import { type Running, startInShell } from './running.ts';

/** Returns an environment in which buildah keeps its images in a directory, and is the only builder that works. */
export function buildahIn(directory: string): NodeJS.ProcessEnv {
	const storage = join(directory, 'storage.conf');
	writeFileSync(
		storage,
		`[storage]\ndriver = "vfs"\ngraphroot = "${directory}/images"\nrunroot = "${directory}/run"\n`,
	);
	return {
		...environmentOf(process.execPath),
		CONTAINERS_STORAGE_CONF: storage,
		BUILDAH_ISOLATION: 'chroot',
		DOCKER_HOST: 'unix:///nowhere',
		CONTAINER_HOST: 'unix:///nowhere',
	};
}

/**
 * Makes the image `base:1` of a Node and of the shell and npm of this machine, so that no registry of images is needed.
 *
 * @returns Its size in bytes.
 */
export async function makeBase(
	node: string,
	directory: string,
	env: NodeJS.ProcessEnv,
): Promise<number> {
	// It needs more of the C library than Node does.
	const bundler = fileURLToPath(new URL('node_modules/@rolldown', root));
	const script = `
		base=$(buildah from scratch); cd "$(buildah mount $base)"
		mkdir -p bin usr/bin etc root; mkdir -m 1777 tmp
		cp '${node}' bin/node; cp /bin/sh /bin/rm /bin/mkdir /bin/chown bin; cp /usr/bin/env usr/bin
		cp --parents $(ldd bin/* usr/bin/* '${bundler}'/*-gnu/*.node | grep -o '[[:space:]]/[^ ]*' | sort -u) .
		cp -rL "$(dirname "$(readlink -f "$(command -v npm)")")/.." npm; ln -s /npm/bin/npm-cli.js bin/npm; ln -s /npm/bin/npx-cli.js bin/npx
		cat "\${NODE_EXTRA_CA_CERTS:-/dev/null}" > etc/authorities.pem
		printf 'registry=%s\\naudit=false\\n' "$(npm config get registry)" > root/.npmrc
		echo 'root:x:0:0::/root:/bin/sh' > etc/passwd
		buildah config --env PATH=/bin --env NODE_EXTRA_CA_CERTS=/etc/authorities.pem $base
		buildah commit --quiet $base base:1
		du -sb .`;
	return bytesOf(await must(script, directory, env));
}

/** Copies a project without its installed packages, and replaces its app by the checkout of the shop. */
export function shopProject(project: string, to: string): void {
	cpSync(project, to, {
		recursive: true,
		filter: (path) => !/node_modules|\.flotilla$/.test(path),
	});
	const shop = fileURLToPath(new URL('examples/shop', root));
	const patterns = [
		'{contracts,users,products,orders,payments}/src/*.ts',
		'app/src/customer-tokens.ts',
	];
	for (const name of globSync(patterns, { cwd: shop })) {
		const file = join(to, 'src', name);
		mkdirSync(dirname(file), { recursive: true });
		writeFileSync(
			file,
			readFileSync(join(shop, name), 'utf8').replaceAll(/@shop\/(\w+)/g, '../../$1/src/index.ts'),
		);
	}
	const imports = ['users', 'products', 'orders', 'payments'].map(
		(name) => `import { ${name} } from './${name}/src/index.ts';`,
	);
	writeFileSync(
		join(to, 'src/app.ts'),
		`import { app } from 'flotilla'; ${imports.join(' ')}
		const options = { checkout: 'saga', declineAboveMinor: 100_000 };
		export default app('shop', [users, products, orders(options), payments(options)]);`,
	);
	writeFileSync(
		join(to, 'flotilla.config.ts'),
		"import { customerTokens } from './src/app/src/customer-tokens.ts'; export default { auth: { verifier: customerTokens } };",
	);
}

/**
 * Runs an image with its own user, variables and command. Only /data and /tmp can be written; `buildah run`
 * has no option for that.
 */
export async function runReadOnly(
	image: string,
	{ directory, env, variables }: { directory: string; env: NodeJS.ProcessEnv; variables: string },
): Promise<Running & { readonly sizeBytes: number }> {
	const { User, Env, WorkingDir, Cmd } = JSON.parse(
		await must(`buildah inspect --type image ${image}`, directory, env),
	).OCIv1.config;
	const top = (await must(`buildah mount $(buildah from --quiet ${image})`, directory, env)).trim();
	const sizeBytes = bytesOf(await must('du -sb .', top));
	const script = `
		mkdir -p ${top}/dev ${top}/proc; mount --bind ${top} ${top}; cd ${top}
		mount --bind data data; mount -t tmpfs tmp tmp; mount --rbind /dev dev; mount --rbind /proc proc
		mount -o remount,bind,ro ${top}
		exec chroot --userspec=${User} . /usr/bin/env -i -C ${WorkingDir} ${Env.join(' ')} ${variables} ${Cmd.join(' ')}`;
	return { ...startInShell(`unshare --mount sh -ec '${script}'`, directory, env), sizeBytes };
}

function bytesOf(output: string): number {
	return Number(/(\d+)\t\.$/m.exec(output)?.[1]);
}
