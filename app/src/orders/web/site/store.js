// The storefront. It uses only the public API.

const PAGE = 24;
const PICTURES = "/files/pictures/products/";
const WATCH_SECONDS = 60;
const STEPS = ["accepted", "settled", "shipped", "delivered"];
const WRONG = ["refused", "cancelled"];
const WORDS = {
  accepted: "Accepted. Your order is in the queue.",
  settled: "Settled. Your order is confirmed.",
  shipped: "Shipped. Your order is on its way.",
  delivered: "Delivered.",
  cancelled: "Cancelled.",
  unknown_product: "Refused: a product is no longer on sale.",
  too_little_stock: "Refused: there is not enough stock.",
  mixed_currencies: "Refused: the products have different currencies.",
  key_reused: "Refused: the order was sent twice with different contents.",
};
// Currencies of ISO 4217 that do not have two decimal places. Browsers know only those in everyday use: none for IQD.
const DIGITS = {
  0: "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF"
    + " XAG XAU XBA XBB XBC XBD XDR XPD XPT XSU XTS XUA XXX",
  3: "BHD IQD JOD KWD LYD OMR TND",
  4: "CLF UYW",
};

const $ = (id) => document.getElementById(id);

/** Format an amount in a currency's minor unit. */
function money(amount, currency) {
  const digits = Number(Object.keys(DIGITS).find((count) => DIGITS[count].includes(currency)) ?? 2);
  const exactly = { minimumFractionDigits: digits, maximumFractionDigits: digits };
  return new Intl.NumberFormat("en", { style: "currency", currency, ...exactly }).format(amount / 10 ** digits);
}

/** Create an element. Text is never read as HTML. */
function make(tag, properties = {}, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}

async function ask(path, options) {
  const answer = await fetch(path, { credentials: "same-origin", ...options });
  const content = answer.headers.get("content-type")?.includes("json") ? await answer.json() : null;
  return { status: answer.status, ok: answer.ok, content };
}

// ---- user ----------------------------------------------------------------------------------------------------------

let me = null;

async function findOut() {
  const { status, ok, content } = await ask("/v1/me");
  me = ok ? content : null;
  leadBack();
  $("log-in").hidden = Boolean(me);
  $("log-out").hidden = $("who").hidden = !me;
  $("who").textContent = me ? me.name || "Logged in" : "";
  showBasket();
  if (!ok && status !== 401) complain("We cannot check right now whether you are logged in.");
  await showHistory();
}

/** Make a login return to the current page. */
function leadBack() {
  $("log-in").href = $("log-in-to-order").href = `/login?next=${encodeURIComponent(location.pathname + location.search)}`;
}

$("log-out").addEventListener("click", async () => {
  const { ok, status } = await ask("/logout", { method: "POST" });
  if (!ok && status !== 401) return complain("The logout failed, and you are still logged in. Try again.");
  stopWatching();
  $("order-section").hidden = true;
  await findOut();
  $("log-in").focus();
});

// ---- products ------------------------------------------------------------------------------------------------------

let asked = 0;
let last = "";

async function showProducts(after = "") {
  const number = ++asked;
  const query = new URLSearchParams({ limit: PAGE });
  const words = $("words").value.trim();
  if (words) query.set("q", words);
  if ($("in-stock").checked) query.set("in_stock", "true");
  if (after) query.set("after", after);
  const { ok, content } = await ask(`/v1/products?${query}`);
  if (number !== asked) return; // a newer search has started
  if (!ok) {
    $("found").textContent = "The products cannot be shown right now.";
    return;
  }
  const cards = content.map(card);
  if (after) $("list").append(...cards);
  else $("list").replaceChildren(...cards);
  last = content.length ? content[content.length - 1].sku : "";
  $("more").hidden = content.length < PAGE;
  const count = $("list").children.length;
  $("found").textContent = count ? `${count}${content.length < PAGE ? "" : " or more"} found` : "No products found.";
  if (after && cards.length) cards[0].querySelector("button").focus();
}

function card(product) {
  const tile = make("div", { className: "tile", ariaHidden: "true" }, initials(product.name));
  tile.style.setProperty("--hue", hue(product.sku));
  if (!withoutPicture.has(product.sku)) tile.append(picture(product.sku));
  const add = make("button", { type: "button", className: "quiet" }, "Add", make("span", { className: "unseen" }, ` ${product.name} to the basket`));
  add.addEventListener("click", () => put(product, (basket.get(product.sku)?.quantity ?? 0) + 1));
  return make("li", { className: "card" }, tile,
    make("div", { className: "card-body" },
      make("h3", {}, product.name),
      make("span", { className: "sku" }, product.sku),
      make("div", { className: "buy" }, make("span", { className: "price" }, money(product.price_cents, product.currency)), add)));
}

const withoutPicture = new Set();

/** Create a product's picture from the public bucket. It covers the initials once it has loaded. */
function picture(sku) {
  const image = make("img", { alt: "", loading: "lazy", src: PICTURES + encodeURIComponent(sku) });
  image.addEventListener("load", () => image.classList.add("loaded"));
  image.addEventListener("error", () => { withoutPicture.add(sku); image.remove(); });
  return image;
}

const initials = (name) => name.split(/\s+/).filter(Boolean).slice(0, 2).map((word) => [...word][0].toUpperCase()).join("");
const hue = (text) => [...text].reduce((sum, letter) => (sum * 31 + letter.codePointAt(0) * 47) % 360, 7);

let pause = 0;
function search() {
  const words = $("words").value.trim();
  history.replaceState(null, "", words ? `/?q=${encodeURIComponent(words)}` : "/");
  leadBack();
  clearTimeout(pause);
  pause = setTimeout(() => showProducts(), 200);
}
$("search").addEventListener("input", search);
$("search").addEventListener("submit", (event) => { event.preventDefault(); search(); });
$("more").addEventListener("click", () => showProducts(last));

// ---- basket --------------------------------------------------------------------------------------------------------

// The basket is kept during a login. Its key changes with its contents, so a repeated request counts as the same order.
let basket = new Map();
let key = "";
try {
  const kept = JSON.parse(localStorage.getItem("basket") ?? "null");
  basket = new Map(kept.lines);
  key = kept.key;
} catch { /* there is no readable basket */ }

function keep() {
  localStorage.setItem("basket", JSON.stringify({ lines: [...basket], key }));
}

function put(product, quantity) {
  if (quantity > 0) basket.set(product.sku, { ...product, quantity: Math.min(quantity, 1000) });
  else basket.delete(product.sku);
  key = crypto.randomUUID();
  keep();
  showBasket();
}

function showBasket() {
  const lines = [...basket.values()];
  const focused = document.activeElement?.id;
  $("basket").replaceChildren(...lines.map(line));
  if (focused?.startsWith("quantity-")) $(focused)?.focus();
  const currencies = new Set(lines.map((one) => one.currency));
  $("basket-empty").hidden = lines.length > 0;
  $("total").hidden = lines.length === 0;
  $("total").replaceChildren(make("span", {}, "Total"), make("span", {}, [...currencies].map((currency) =>
    money(lines.filter((one) => one.currency === currency).reduce((sum, one) => sum + one.price_cents * one.quantity, 0), currency)).join(" + ")));
  const may = me?.roles.includes("customer");
  $("order").hidden = !(lines.length && may);
  $("log-in-to-order").hidden = !(lines.length && !me);
  complain(lines.length && me && !may ? "Your account cannot place orders." : "");
}

function line(product) {
  const id = `quantity-${product.sku}`;
  const quantity = make("input", { id, type: "number", min: 1, max: 1000, value: product.quantity, required: true });
  quantity.addEventListener("change", () => put(product, Math.round(quantity.valueAsNumber) || 1));
  const remove = make("button", { type: "button", className: "quiet" }, "×", make("span", { className: "unseen" }, ` Remove ${product.name}`));
  remove.addEventListener("click", () => { put(product, 0); $("products").focus(); });
  return make("li", {},
    make("label", { htmlFor: id, className: "name" }, product.name, make("span", { className: "unseen" }, ", pieces")),
    quantity, remove);
}

function complain(text) {
  $("problem").textContent = text;
  $("problem").hidden = !text;
}

// ---- order ---------------------------------------------------------------------------------------------------------

$("order").addEventListener("click", async () => {
  $("order").disabled = true;
  complain("");
  try {
    await place();
  } catch {
    complain("The order could not be sent. Try again: it will not be placed twice.");
  } finally {
    $("order").disabled = false;
  }
});

async function place() {
  const body = JSON.stringify({ lines: [...basket.values()].map(({ sku, quantity }) => ({ sku, quantity })) });
  const headers = { "Content-Type": "application/json", "Idempotency-Key": key };
  for (let attempt = 1; ; attempt++) {
    const { status, content } = await ask("/v1/orders", { method: "POST", headers, body });
    if (status === 202) {
      basket = new Map();
      keep();
      showBasket();
      watch(content);
      return;
    }
    if (status === 401) {
      await findOut();
      return complain("Your session has ended. Log in again: your basket is kept.");
    }
    if (status !== 503 || attempt === 3) return complain(content?.detail || "The order was not accepted.");
    await new Promise((resolve) => setTimeout(resolve, 1000));
  }
}

let stopWatching = () => {};

/** Follow an order by its events, or by polling if they are not available. */
function watch(order) {
  stopWatching();
  showOrder(order);
  $("order-section").hidden = false;
  $("order-section").focus();
  const address = `/v1/orders/${order.id}`;
  let timer = 0;
  let stopped = false;
  const until = Date.now() + WATCH_SECONDS * 1000;
  const poll = async () => {
    if (stopped) return;
    const { ok, content } = await ask(address).catch(() => ({ ok: false }));
    if (stopped) return;
    if (ok) showOrder(content);
    if ((!ok || content.state === "accepted") && Date.now() < until) timer = setTimeout(poll, 1000);
    else showHistory();
  };
  const events = new EventSource(`${address}/events`);
  const take = (event) => {
    if (!event.data) return;
    const { data: told } = JSON.parse(event.data);
    showOrder(told);
    if (told.state !== "accepted") showHistory();
    if (WRONG.includes(told.state) || told.state === "delivered") events.close();
  };
  for (const state of [...STEPS, ...WRONG]) events.addEventListener(`order.${state}`, take);
  // If the event stream fails for good, poll. After a short interruption, the browser reconnects by itself.
  events.addEventListener("error", () => {
    if (events.readyState !== EventSource.CLOSED) return;
    clearTimeout(timer);
    timer = setTimeout(poll, 0);
  });
  stopWatching = () => { stopped = true; clearTimeout(timer); events.close(); };
}

function showOrder(order) {
  const steps = WRONG.includes(order.state) ? ["accepted", order.state] : STEPS;
  const reached = steps.indexOf(order.state);
  $("steps").replaceChildren(...steps.map((step, index) => {
    const item = make("li", { className: index > reached ? "" : WRONG.includes(step) ? "wrong" : "done" }, title(step));
    if (index === reached) item.setAttribute("aria-current", "step");
    return item;
  }));
  $("order-section").dataset.state = order.state;
  const total = order.total_cents ? ` ${money(order.total_cents, order.currency)}.` : "";
  $("order-state").textContent = (WORDS[order.refusal] ?? WORDS[order.state] ?? order.state) + total;
}

const title = (word) => word[0].toUpperCase() + word.slice(1);

async function showHistory() {
  const mine = me?.roles.includes("customer");
  const { ok, content } = mine ? await ask("/v1/orders?limit=8").catch(() => ({ ok: false })) : { ok: false };
  const orders = ok ? content.orders : [];
  $("history-section").hidden = orders.length === 0;
  const day = new Intl.DateTimeFormat("en", { month: "short", day: "numeric", hour: "numeric", minute: "2-digit" });
  $("history").replaceChildren(...orders.map((order) => make("li", {},
    make("span", { className: "name" }, day.format(new Date(order.accepted_at))),
    make("span", { className: "price" }, order.total_cents ? money(order.total_cents, order.currency) : "–"),
    make("span", { className: `state ${order.state}` }, title(order.state)))));
}

$("words").value = new URLSearchParams(location.search).get("q") ?? "";
await Promise.all([findOut(), showProducts()]);
