import { render } from 'preact';
import { keepBasketInShop } from './basket/basket-in-shop.ts';
import { Shop } from './layout/shop.tsx';

keepBasketInShop();
render(<Shop />, document.body);
