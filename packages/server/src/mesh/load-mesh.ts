import { FlotillaError } from 'flotilla';

/**
 * Loads the package of the mesh, which an app lists itself. It is no optional peer: the commands of development need it, so
 * `npm ci --omit=dev` would keep it.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: it is not installed.
 */
export async function loadMesh(): Promise<typeof import('@flotilla/mesh')> {
	try {
		return await import('@flotilla/mesh');
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause;
		const message =
			'A mesh needs the package @flotilla/mesh, which is not installed. List it in the `dependencies` of package.json, not in `devDependencies`.';
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
	}
}
