import { test } from 'node:test';
import { checkRecipe, recipes } from './recipes.ts';

for (const recipe of recipes) {
	test(`${recipe.page} on SQLite: ${recipe.claim}`, () => checkRecipe(recipe, [{}]));
}
