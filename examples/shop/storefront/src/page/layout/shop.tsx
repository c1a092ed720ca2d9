import { effect, signal } from '@preact/signals';
import { AccountView } from '../account/account-view.tsx';
import { session } from '../account/session.ts';
import { WalletView } from '../account/wallet-view.tsx';
import { pieces } from '../basket/basket.ts';
import { BasketView } from '../basket/basket-view.tsx';
import { announcement, basket } from '../basket/kept-basket.ts';
import { CatalogueView } from '../catalogue/catalogue-view.tsx';
import { ProductView } from '../catalogue/product-view.tsx';
import { isUnavailable } from '../connection/presence.ts';
import { OrderView } from '../orders/order-view.tsx';
import { OrdersView } from '../orders/orders-view.tsx';
import { OperatorView } from '../sales/operator-view.tsx';
import { PopularProducts } from '../sales/popular-products.tsx';
import { address } from './navigation.ts';
import { MessagePage, Page } from './page.tsx';
import { SearchBox } from './search-box.tsx';

const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
/** `light` or `dark`: the reader's choice, or the system's. */
const appearance = signal(localStorage.getItem('appearance') ?? system);

effect(() => {
	document.documentElement.style.colorScheme = appearance.value;
});

function switchAppearance(): void {
	appearance.value = appearance.peek() === 'dark' ? 'light' : 'dark';
	localStorage.setItem('appearance', appearance.peek());
}

/** The whole page. */
export function Shop() {
	return (
		<>
			<a class="skip" href="#main">
				Skip to content
			</a>
			<Header />
			<div class="unavailable" role="status">
				{isUnavailable.value && (
					<p>
						<strong>The shop cannot be reached.</strong> Your basket is safe. This page continues as
						soon as the shop responds.
					</p>
				)}
			</div>
			<View />
			<footer>
				<p>Quayside is the demonstration shop of Flotilla. Nothing is sold or charged.</p>
				<a href="/operator">Operator</a>
				<a href="/docs" target="_self">
					API
				</a>
			</footer>
			<p class="unseen" role="status">
				{announcement}
			</p>
		</>
	);
}

function Header() {
	const { pathname } = address.value;
	const current = (path: string) => (pathname === path ? 'page' : undefined);
	const signIn = `/sign-in?next=${pathname.startsWith('/sign-') ? '/' : pathname}`;
	const number = pieces(basket.value);
	return (
		<header>
			<a class="brand" href="/">
				Quayside
			</a>
			<SearchBox />
			<nav aria-label="Shop">
				<button
					type="button"
					aria-label="Dark appearance"
					aria-pressed={appearance.value === 'dark'}
					onClick={switchAppearance}
				>
					◐
				</button>
				{session.value === undefined ? (
					<a href={signIn} aria-current={current('/sign-in')}>
						Sign in
					</a>
				) : (
					<a href="/orders" aria-current={current('/orders')}>
						Orders
					</a>
				)}
				<a href="/basket" aria-current={current('/basket')}>
					Basket {number > 0 && <span class="badge">{number}</span>}
				</a>
			</nav>
		</header>
	);
}

function View() {
	const { pathname, searchParams } = address.value;
	// Skus and order ids need no decoding: they are plain ASCII.
	const [, view, id = ''] = /^\/(products|orders)\/([^/]+)$/.exec(pathname) ?? [];
	if (view === 'products') return <ProductView key={id} sku={id} />;
	if (view === 'orders' || pathname === '/orders') {
		if (session.value === undefined) return <AccountView />;
		return view === undefined ? <OrdersView /> : <OrderView key={id} id={id} />;
	}
	if (pathname === '/wallet') return session.value === undefined ? <AccountView /> : <WalletView />;
	if (pathname === '/popular') {
		return (
			<Page title="Popular products" class="medium">
				<PopularProducts />
			</Page>
		);
	}
	if (pathname === '/operator') return <OperatorView />;
	if (pathname === '/basket') return <BasketView />;
	if (pathname === '/sign-in' || pathname === '/sign-up') return <AccountView />;
	if (pathname === '/') {
		const { query = '', category = '' } = Object.fromEntries(searchParams);
		return <CatalogueView query={query} category={category} />;
	}
	return (
		<MessagePage title="Page not found" href="/" action="See all products">
			There is no page at this address.
		</MessagePage>
	);
}
