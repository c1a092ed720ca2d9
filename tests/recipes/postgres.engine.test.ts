import { postgres } from '@flotilla/postgres';
import { testOnPostgres } from '../crash/on-postgres.ts';
import { checkRecipe, recipes } from './recipes.ts';

for (const recipe of recipes) {
	const name = `${recipe.page} in two instances on PostgreSQL: ${recipe.claim}`;
	testOnPostgres(name, recipe.services, (database) => {
		const instance = () => ({
			databases: postgres({ ...database, layout: 'schema' }),
			limits: { databaseConnections: 4 },
		});
		return checkRecipe(recipe, [instance(), instance()]);
	});
}
