export { configuredShop, default as shop, type ShopOptions, smallShop } from './app.ts';
export { type OpenShop, openShop } from './start.ts';
