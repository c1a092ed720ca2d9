import type { App } from 'flotilla';

/** Declares PostgreSQL for each service of an app that has a database. */
export function onPostgres(app: App): App {
	const services = app.services.map((service) =>
		service.migrations === undefined
			? service
			: { ...service, database: { dialect: 'postgres' as const } },
	);
	return { ...app, services };
}
