export { giftCards } from './gift-cards.ts';
export { wallets } from './wallets.ts';
