// Makes every module of this process import the Drizzle of this directory, as in a project that has installed that version.
import { registerHooks } from 'node:module';

registerHooks({
	resolve: (specifier, context, next) =>
		next(
			specifier,
			/^drizzle-orm\b/.test(specifier) ? { ...context, parentURL: import.meta.url } : context,
		),
});
