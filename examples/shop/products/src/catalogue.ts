/** A product of the initial assortment. */
export interface CatalogueItem {
	readonly sku: string;
	readonly name: string;
	readonly category: string;
	/** In cents. */
	readonly priceMinor: number;
	readonly onHand: number;
	readonly description: string;
}

/**
 * The initial, invented assortment: for each category its name and its products, with the price in cents, the
 * pieces on hand, the name and a sentence. Migrations insert it, so it must never be edited: change the
 * assortment in a new migration.
 *
 * Some products demonstrate failures: a few cost more than 1 000.00, so that their payment is declined, and a few
 * are nearly sold out.
 */
const assortment = `
COF Coffee
1890 | 2400 | Espresso beans, dark roast, 1 kg | Chocolate and toasted hazelnut, roasted slowly for machines and moka pots.
1150 | 1300 | Filter beans, Ethiopia Guji, 250 g | Washed at 2,000 metres: jasmine, apricot and a clean, tea-like finish.
1390 | 900 | Decaf beans, Colombia, 500 g | Sugar-cane decaf that still tastes of caramel and red apple.
7900 | 340 | Hand grinder with steel burrs | Steel burrs, stepped by single clicks, from espresso to French press.
5490 | 420 | Gooseneck kettle, 0.8 l | A narrow spout that puts the water where you want it, and nowhere else.
1890 | 1100 | Pour-over dripper, size 02 | Ribbed glass cone for one or two cups at a time.
590 | 5200 | Paper filters, size 02, 100 pieces | Unbleached paper that rinses clean and keeps the oils out of the cup.
3290 | 760 | Moka pot, 6 cups | Cast aluminium, a silicone seal, and the sound of breakfast.
1690 | 830 | Milk jug, 350 ml | A sharp lip for milk that pours like paint.
4490 | 510 | Coffee scale with timer | Weighs to a tenth of a gram and counts the seconds beside it.
189900 | 60 | Dual boiler espresso machine | Two boilers, a rotary pump, and a brew temperature that stays where it is set.
TEA Tea
990 | 1800 | Assam loose leaf, 250 g | Malty and strong, made for milk.
1490 | 950 | Sencha, first flush, 100 g | The first leaves of spring, steamed on the day they are picked.
650 | 2600 | Earl Grey, 50 bags | Black tea with oil of real bergamot.
790 | 1400 | Rooibos with vanilla, 200 g | Red bush and vanilla pods, without caffeine.
550 | 2100 | Mint and lemongrass, 40 bags | Two leaves that need nothing but hot water.
2490 | 480 | Ceremonial matcha, 30 g | Stone-ground from shaded leaves, for whisking rather than steeping.
1290 | 620 | Bamboo whisk | Cut from one piece of bamboo: a hundred fine tines.
2990 | 540 | Glass teapot with strainer, 1.2 l | Borosilicate glass, so that you see when it is done.
4990 | 280 | Cast-iron teapot, 0.9 l | Holds its heat for an hour, and its looks for longer.
2690 | 710 | Double-walled glasses, set of 4 | Hot tea inside, cool glass outside.
12900 | 3 | Signed raku tea bowl | Thrown and fired by one potter. Three were made.
KIT Kitchen
4490 | 860 | Cast-iron skillet, 26 cm | Pre-seasoned iron that gets better with every year.
3990 | 740 | Stainless saucepan, 2 l | Three layers up to the rim, and a handle that stays cool.
13900 | 310 | Enamelled casserole, 5 l | Enamelled inside and out, from the hob into the oven onto the table.
8900 | 520 | Chef's knife, 20 cm | Forged, full tang, and easy to keep sharp.
2490 | 930 | Paring knife, 9 cm | Small, light, and the one that you will use most.
4290 | 610 | Bread knife, serrated, 24 cm | Long teeth that go through a crust without crushing the crumb.
2790 | 1200 | Beech chopping board | End grain that is kind to edges.
1590 | 1500 | Box grater, four sides | Four sides for cheese, ginger, potatoes and everything between.
890 | 2800 | Olive wood spoon | Dense olive wood, oiled once, yours for decades.
2290 | 990 | Digital kitchen scale, 5 kg | Shows a gram or an ounce, and turns itself off.
64900 | 140 | Stand mixer with three bowls | Planetary mixing and a motor that does not mind rye dough.
BAK Baking
1490 | 1300 | Loaf tin, 30 cm | Heavy steel with straight corners for even slices.
1790 | 1150 | Springform, 26 cm | A latch that closes tight and a base that lies flat.
1690 | 1020 | Muffin tray, 12 cups | Twelve cups that let go of what is in them.
1890 | 780 | Proofing basket, round | Cane that leaves its rings on the loaf.
490 | 3100 | Dough scraper | A flexible edge for the bowl and a straight one for the board.
1590 | 870 | Rolling pin, maple | Turned from one piece, without handles, for a feeling of the dough.
1290 | 1600 | Silicone baking mat | Lies flat, lets go, and replaces a mile of paper.
1390 | 940 | Piping bag with 8 nozzles | Washable cotton and eight tips of steel.
990 | 1700 | Cookie cutters, animals, set of 10 | Ten animals in tinned steel, from hedgehog to whale.
1190 | 1080 | Oven thermometer | Hangs or stands, and shows how hot your oven really is.
8900 | 260 | Baking steel, 40 by 35 cm | Stores more heat than stone does, and cannot crack.
TAB Tableware
1690 | 2200 | Dinner plate, stoneware, sand | Matt glaze the colour of wet sand, safe in the dishwasher.
1490 | 2100 | Soup bowl, stoneware, sand | Deep enough for noodles, wide enough for bread.
2990 | 690 | Espresso cups, set of 6 | Thick porcelain that keeps a short coffee hot.
1290 | 3400 | Mug, speckled, 350 ml | Speckled stoneware with a handle for the whole hand.
590 | 4800 | Water glass, recycled | Pressed from recycled glass: no two are quite alike.
4490 | 640 | Wine glasses, set of 6 | Thin rims and long stems, for six.
8900 | 380 | Cutlery, 24 pieces, brushed steel | Brushed steel for six, with some weight to it.
2990 | 820 | Linen napkins, set of 4 | Stonewashed flax that needs no iron.
7900 | 290 | Linen tablecloth, 160 by 250 cm | Enough flax for a table of eight.
1990 | 910 | Salad servers, acacia | Acacia with a distinctive grain.
24900 | 120 | Porcelain dinner set, 18 pieces | White porcelain for six: plates large, small and deep.
BED Bedroom
11900 | 430 | Duvet cover, washed linen, 135 by 200 cm | Flax that is soft from the first night.
2490 | 1600 | Pillowcase, percale, 80 by 80 cm | Crisp, cool cotton with an envelope closure.
1990 | 1900 | Fitted sheet, jersey, 90 by 200 cm | Stretches over mattresses up to 25 centimetres.
5990 | 570 | Down pillow, medium | Responsible down in a case that does not rustle.
8900 | 360 | Wool blanket, herringbone | New wool from a mill with two hundred years of practice.
4490 | 680 | Cotton throw, waffle weave | A honeycomb weave that warms without weight.
19900 | 150 | Mattress topper, 140 by 200 cm | Five centimetres that change how a bed feels.
6990 | 410 | Blackout curtain, pair | Three layers between you and the street lamp.
2990 | 740 | Alarm clock, analogue | One hand for the hours, one for the minutes, one for the bell.
1990 | 1250 | Sleep mask, silk | Silk on both sides, and a band that does not pull.
139900 | 45 | Natural latex mattress, 180 by 200 cm | Seven zones of natural latex in a wool cover.
BAT Bath
2490 | 2300 | Bath towel, 70 by 140 cm | Long-staple cotton, 550 grams to the square metre.
1390 | 3000 | Hand towel, 50 by 100 cm | The small one of the pair, quick to dry.
6490 | 420 | Waffle bathrobe | Light, absorbent, with deep pockets.
490 | 6200 | Olive soap, 200 g | Boiled in a kettle from olive oil and nothing much else.
890 | 3700 | Shampoo bar, rosemary | As much as two bottles, without a bottle.
990 | 4100 | Bamboo toothbrush, set of 4 | Four handles that you can compost.
3490 | 610 | Safety razor | A single blade in a brass head: closer, slower, cheaper.
790 | 3900 | Razor blades, 20 pieces | Twenty double-edged blades in a paper box.
2990 | 550 | Bath mat, cork | Warm under bare feet, dry in minutes.
2690 | 670 | Shower caddy, steel | Hangs without drilling, drains without help.
5490 | 230 | Laundry basket, willow | Woven by hand, with a cotton lining that comes out.
LIG Lighting
6990 | 480 | Desk lamp, adjustable arm | An arm that stays where you leave it.
4990 | 520 | Bedside lamp, opal glass | A soft globe for the last chapter.
16900 | 160 | Floor lamp, brass | Brushed brass with a dimmer at the foot.
3990 | 640 | Pendant, paper, 60 cm | Rice paper on a wire frame: folds flat, glows round.
790 | 7400 | LED bulb E27, warm white | 806 lumens for eight watts.
690 | 6900 | LED bulb E14, warm white | 470 lumens for the smaller socket.
2490 | 1300 | String lights, 10 m | A hundred warm points for a tree, a balcony, a tent.
1490 | 1750 | Night light with sensor | Wakes when it is dark and somebody moves.
3490 | 820 | Head torch, 400 lumen | Four hundred lumens ahead, both hands free.
1890 | 1480 | Beeswax candles, set of 6 | Six pillars that smell of summer.
249000 | 8 | Hand-blown chandelier | Nine arms of blown glass, hung by two people and admired by many.
FUR Furniture
5900 | 310 | Step stool, birch | Two steps, no wobble, and it is a seat as well.
4990 | 720 | Shelf board, oak, 80 cm | Solid oak with a live edge, oiled.
3990 | 560 | Coat rack, five hooks | Five turned hooks on one board.
14900 | 240 | Bentwood chair | Steamed beech, bent once, unchanged since 1859.
34900 | 130 | Office chair with lumbar support | Adjusts in six places and then leaves you alone.
8900 | 270 | Side table, round, 45 cm | A round top at the height of a sofa arm.
22900 | 110 | Bookcase, five shelves | Five shelves that hold real books.
59900 | 85 | Standing desk, 160 cm | From sitting to standing in ten seconds, quietly.
149000 | 25 | Dining table, solid oak, 200 cm | Two metres of oak for the people you like.
219000 | 18 | Three-seat sofa, wool | Three seats, wool cover, feather cushions.
39900 | 2 | Walnut record cabinet, last pieces | Room for two hundred records. The last two of a series.
STA Stationery
1490 | 4300 | Notebook A5, dotted | Dots that stay in the background, paper that takes ink.
1290 | 3900 | Notebook A4, ruled | Ruled, numbered, and lies flat.
3490 | 890 | Fountain pen, fine nib | A steel nib that starts every time.
1290 | 1600 | Ink, midnight blue, 50 ml | A blue that looks black until the light comes.
890 | 5100 | Gel pens, set of 5 | Five colours that dry before you smudge them.
790 | 4700 | Pencils HB, box of 12 | Cedar, twelve, one degree of hardness.
190 | 9200 | Eraser, dust-free | Leaves no dust on the page.
990 | 3800 | Sticky notes, 12 pads | Twelve pads in three quiet colours.
3990 | 430 | Desk tray, walnut | A place for what is always on the desk anyway.
1690 | 1250 | Wall calendar | Twelve months and room to write.
42900 | 95 | Document scanner, duplex | Both sides at forty pages a minute.
GAM Games
1990 | 1100 | Jigsaw, 1000 pieces, harbour | A thousand pieces of rope, water and sky.
1490 | 980 | Jigsaw, 500 pieces, orchard | Five hundred pieces, one ladder, many apples.
7900 | 260 | Chess set, maple and walnut | Maple and walnut, weighted and felted.
9900 | 140 | Go set with bowls | A folding board, two bowls, 361 stones.
690 | 5400 | Playing cards, linen finish | Linen finish: they shuffle like new for years.
890 | 3600 | Dice, set of 7 | Four to twenty sides, in a tin.
3490 | 450 | Backgammon, travel size | Rolls up to the size of a bottle.
2290 | 870 | Wooden tower game | Fifty-four blocks and one steady hand.
3990 | 620 | Cooperative board game, lighthouse | Two to four keepers against one storm.
1990 | 1340 | Trivia cards, 400 questions | Four hundred questions that start conversations.
18900 | 3 | Mahjong set, limited | Hand-engraved tiles in a walnut case. Three left.
TOY Toys
3490 | 940 | Building blocks, 100 pieces | A hundred beech blocks in a cotton bag.
5490 | 510 | Wooden train, 40 parts | Forty parts of track, three carriages, one bridge.
1690 | 1260 | Stacking rings | Seven rings, one post, endless orders.
1990 | 890 | Hand puppet, fox | A fox with an opinion.
2490 | 760 | Kite, single line | Flies in a light breeze, packs into its own pocket.
1190 | 2400 | Modelling clay, 12 colours | Twelve colours that stay soft.
1890 | 1520 | Watercolours, 24 pans | Twenty-four pans and a brush worth having.
3990 | 430 | Doll with three dresses | One doll, three dresses, no batteries.
4990 | 590 | Marble run, 80 parts | Eighty parts, and the last marble always gets stuck elsewhere.
6490 | 210 | Globe with light, 30 cm | Countries by day, stars when it is switched on.
8900 | 320 | Balance bike, 12 inch | No pedals, no stabilisers: balance first.
AUD Audio
2990 | 1700 | In-ear headphones, wired | Wired, light, and never in need of charging.
24900 | 380 | Over-ear headphones, noise cancelling | Quiet on a train, thirty hours long.
7900 | 690 | Bluetooth speaker, waterproof | Survives a bath, a beach and a fall.
39900 | 120 | Bookshelf speakers, pair | Two-way speakers with real wood veneer.
32900 | 90 | Turntable, belt drive | A heavy platter, a belt, and a straight arm.
8900 | 230 | Phono cartridge | An elliptical stylus that finds what was recorded.
1690 | 1150 | Record brush, carbon fibre | A million fibres against dust and static.
11900 | 340 | USB microphone | A large capsule, one cable, no drivers.
15900 | 210 | Audio interface, two inputs | Two preamplifiers that stay out of the way.
8900 | 460 | Digital radio, portable | Digital and FM, a handle and a battery for a weekend.
169900 | 20 | Floor-standing speakers, pair | Three-way floor speakers for rooms that can take it.
POW Cables and power
990 | 8800 | USB-C cable, 1 m | Braided, 60 watts, with strain relief where they break.
1290 | 7600 | USB-C cable, 2 m | The same with a metre more.
1490 | 3200 | HDMI cable, 3 m | Three metres for pictures in ultra high definition.
990 | 4100 | Network cable, 5 m | Shielded twice, for a gigabit without surprises.
3990 | 1400 | USB-C charger, 65 W | A laptop and a phone from one small cube.
2490 | 1180 | Wireless charging pad | Fifteen watts, no fan, no light.
4490 | 960 | Power bank, 20 000 mAh | Fills a phone four times.
1990 | 2100 | Extension lead, six sockets | Six sockets, one switch, and a cable long enough.
2990 | 870 | Travel adapter, world | One block for a hundred and fifty countries.
1990 | 2900 | Rechargeable AA cells, set of 8 | Eight cells that keep their charge for a year.
89900 | 70 | Portable power station, 1 kWh | A kilowatt-hour with a handle.
CYC Cycling
690 | 6400 | Inner tube, 28 inch | Fits what most city bikes have.
3490 | 1250 | Tyre, puncture resistant, 28 inch | Five millimetres between you and the glass.
3990 | 730 | Floor pump with gauge | A wide base and a gauge that can be read standing up.
2990 | 1080 | Multi-tool, 17 functions | Seventeen tools that you hope not to need.
890 | 3300 | Chain oil, 100 ml | Clean in, dirt out, a drop a link.
4990 | 990 | Front and rear light, USB | Seen from behind, seeing ahead, charged by USB.
7490 | 520 | Folding lock | Hardened links that fold to the size of a book.
6990 | 640 | Helmet, city | Vents, a rear light, and a buckle that closes with one hand.
11900 | 350 | Panniers, waterproof, pair | Two bags, forty litres, welded seams.
12900 | 160 | Child seat, rear | From nine months to twenty-two kilograms.
489000 | 12 | Electric cargo bike | Carries two children or a week of shopping, uphill too.
OUT Outdoor
2490 | 2700 | Water bottle, steel, 0.75 l | Steel on the inside, so that water tastes of water.
6990 | 580 | Day pack, 22 l | Twenty-two litres with a back that breathes.
7990 | 410 | Trekking poles, pair | Three segments of carbon and aluminium, cork handles.
15900 | 260 | Sleeping bag, three seasons | Comfortable down to minus four.
8990 | 370 | Sleeping mat, inflatable | Packs as small as a bottle, insulates like a bed.
27900 | 150 | Two-person tent | Two people, two doors, two kilograms.
4490 | 490 | Gas stove, folding | Boils a litre in three minutes, folds flat.
3490 | 620 | Titanium mug, 450 ml | Eighty grams, no taste, no rust.
2990 | 1360 | First aid kit | What a guide would pack, in a dry bag.
3990 | 440 | Compass with mirror | Sights to a degree, and floats.
32900 | 85 | Binoculars, 8 by 42 | Bright at dusk, sharp at the edge.
GAR Garden
3990 | 780 | Secateurs, bypass | Bypass blades that can be sharpened and replaced.
1890 | 1420 | Hand trowel, forged | Forged from one piece, with an ash handle.
2990 | 690 | Watering can, 9 l | Balanced when full, with a rose of brass.
1690 | 1900 | Garden gloves, leather | Goatskin where it matters, cotton where it breathes.
390 | 7300 | Tomato seeds, heirloom mix | Seven old kinds in one bag.
990 | 4200 | Wildflower seeds, 20 square metres | Forty species for bees and butterflies.
1290 | 2600 | Plant pot, terracotta, 24 cm | Fired hard enough for frost.
12900 | 190 | Raised bed, larch, 120 cm | Larch boards and steel corners; no tools needed.
4990 | 510 | Hose, 25 m, with nozzle | Twenty-five metres that do not kink.
7990 | 220 | Compost bin, 300 l | Three hundred litres and two lids.
119900 | 40 | Robotic mower | Mows five hundred square metres while you read.
TOO Tools
2490 | 1150 | Claw hammer, 450 g | A forged head on hickory.
2990 | 1340 | Screwdriver set, 8 pieces | Eight drivers in a case that opens flat.
2190 | 1210 | Combination pliers | Grip, cut and bend, up to two millimetres.
990 | 3600 | Tape measure, 5 m | Locks, hooks and rolls back gently.
2790 | 830 | Spirit level, 60 cm | Three vials that agree with each other.
14900 | 420 | Cordless drill, 18 V | Eighteen volts, two gears, two batteries.
1790 | 1480 | Wood drill bits, set of 8 | Brad points for holes with clean edges.
890 | 4900 | Wall plugs, 200 pieces | Two hundred plugs in four sizes.
3490 | 560 | Japanese pull saw | Cuts on the pull: thinner, straighter, calmer.
4990 | 340 | Tool box, steel | Folds open in five trays.
69900 | 55 | Workbench, beech | Two vices, a row of dogs, and a top that stays flat.
CLO Clothing
2490 | 3100 | T-shirt, organic cotton, M | Heavy organic jersey that keeps its shape.
2490 | 3300 | T-shirt, organic cotton, L | The same, one size larger.
2690 | 2400 | Merino socks, 3 pairs | Three pairs, warm when wet.
12900 | 390 | Rain jacket, M | Three layers, taped seams, a hood that turns with you.
12900 | 410 | Rain jacket, L | The same, one size larger.
2490 | 1560 | Wool beanie | Ribbed lambswool, turned up or down.
4990 | 720 | Scarf, lambswool | Woven soft, brushed once.
4490 | 640 | Leather belt, brown | Full-grain hide that ages well.
6990 | 530 | Linen shirt, L | Washed flax with shell buttons.
3990 | 460 | Felt slippers, size 42 | Boiled wool on a rubber sole.
109000 | 15 | Bespoke overcoat | Cut to your measure in three fittings.
PET Pets
2490 | 970 | Dog lead, rope, 2 m | Climbing rope with a brass hook.
7990 | 310 | Dog bed, washable, 90 cm | A cover that comes off and goes in the wash.
1290 | 2300 | Chew toy, natural rubber | Natural rubber, for those who chew.
5990 | 280 | Cat scratching post | Sisal all the way up.
3490 | 420 | Cat tunnel, felt | Two metres of felt with three ways out.
1690 | 1180 | Food bowl, ceramic | Heavy enough not to travel.
2990 | 1640 | Dry food, salmon, 4 kg | Salmon, rice and peas, no grain.
2690 | 730 | Bird feeder, cedar | Cedar with a roof that lifts off.
1990 | 860 | Nesting box | An entrance of 32 millimetres, for tits and sparrows.
9990 | 130 | Aquarium, 54 l | Fifty-four litres with a lid and a light.
8490 | 190 | Travel crate, medium | Aired on four sides, and cleared for cabin and car.
`;

const items = assortment
	.trim()
	.split(/\n(?=[A-Z]{3} )/)
	.flatMap((shelf) => {
		const [title = '', ...products] = shelf.split('\n');
		return products.map((line, index) => {
			const [price, onHand, name = '', description = ''] = line.split(' | ');
			return {
				sku: `${title.slice(0, 3)}-${String(index + 1).padStart(3, '0')}`,
				name,
				category: title.slice(4),
				priceMinor: Number(price),
				onHand: Number(onHand),
				description,
			};
		});
	});

/** Frozen, so that the processes of a simulation share it. */
export const catalogue: readonly CatalogueItem[] = Object.freeze(
	items.map((item) => Object.freeze(item)),
);
