import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { must } from '../../../tests/packaging/commands.ts';
import { buildahIn, makeBase } from '../../../tests/packaging/image.ts';
import { openScratch } from '../load/scratch.ts';
import { FLOTILLA, pathOf } from '../scaling/commands.ts';

const ROOT = pathOf('../../..');
const SHOP = `${ROOT}examples/shop/app`;
export const SHOP_CONFIG: string = `${SHOP}/src/production.config.ts`;

/** Its directory `layout` has all images, in the format of OCI. */
export const IMAGES: string = `${ROOT}.flotilla/images`;

const LATER_VERSIONS = ['2', 'bad-migration', 'bad-start'];

/** The shop with a further migration of orders. A variable of the image adds a mistake, so one build serves for all. */
const LATER_APP = `
import shop from '${SHOP}/src/app.ts';
const { VERSION } = process.env;
const added = [{ name: '9001-notes', sql: 'create table notes (id text primary key)' }];
if (VERSION === 'bad-migration') added.push({ name: '9002-mistake', sql: 'drop table missing' });
if (VERSION === 'bad-start' && process.argv.includes('run')) throw new Error('a bug');
const changed = (one) => ({ ...one, migrations: [...one.migrations, ...added] });
const app = { ...shop, services: shop.services.map((one) => one.contract.name === 'orders' ? changed(one) : one) };`;

/** Builds `shop:1` with `flotilla image`, and the later versions on top of it. Needs no registry of images. */
export async function buildImages(): Promise<void> {
	await using opened = new AsyncDisposableStack();
	const { directory } = (await openScratch(opened, false)).scratch;
	const env = buildahIn(directory);
	const flotilla = FLOTILLA.join(' ');
	rmSync(IMAGES, { recursive: true, force: true });
	mkdirSync(IMAGES, { recursive: true });
	await makeBase(process.execPath, directory, env);
	const later = changedShop(`${directory}/later`, '{ ...config, app }', LATER_APP);
	const layout = `oci:${IMAGES}/layout:localhost`;
	const script = `
		${flotilla} image ${SHOP} --context ${ROOT} --base base:1 --tag shop:1
		buildah push --disable-compression shop:1 ${layout}/shop:1

		${flotilla} build --config ${later} --out build
		shop=$(buildah from shop:1)
		rm -r "$(buildah mount $shop)/app"
		buildah copy $shop build /app
		for version in ${LATER_VERSIONS.join(' ')}; do
			buildah config --env VERSION=$version $shop
			buildah commit $shop ${layout}/shop:$version
		done

		pause=$(buildah from scratch)
		buildah copy $pause "$(command -v catatonit)" /pause
		buildah config --entrypoint '["/pause", "-P"]' $pause
		buildah commit $pause ${layout}/pause:1`;
	await must(script, directory, env);
}

/**
 * Writes a project whose configuration is an expression of the shop's `config`, at the path that the shop's image has.
 *
 * @returns The path of the configuration.
 */
export function changedShop(
	directory: string,
	expression: string,
	prelude = `import app from '${SHOP}/src/app.ts';`,
): string {
	const file = `${directory}/src/production.config.ts`;
	mkdirSync(`${directory}/src`, { recursive: true });
	symlinkSync(`${ROOT}node_modules`, `${directory}/node_modules`);
	writeFileSync(`${directory}/package.json`, '{ "type": "module" }');
	writeFileSync(
		file,
		`import config from '${SHOP_CONFIG}';\n${prelude}\nexport default ${expression};`,
	);
	return file;
}
