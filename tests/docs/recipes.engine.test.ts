import { postgres } from '@flotilla/postgres';
import { testOnPostgres } from '../faults/crash/on-postgres.ts';
import { checkRecipe, recipes } from './recipes.ts';

const transport = { token: 'the token of this test', listen: { host: '127.0.0.1', port: 0 } };

for (const recipe of recipes) {
	const name = `${recipe.page} in two instances on PostgreSQL: ${recipe.claim}`;
	testOnPostgres(name, [...recipe.services, 'flotilla_registry'], (database) => {
		const instance = () => ({
			databases: postgres({ ...database, layout: 'schema' }),
			limits: { databaseConnections: 4 },
			...(recipe.hasCrdts && { transport }),
		});
		return checkRecipe(recipe, [instance(), instance()]);
	});
}
