// Runs in the page, and returns what would keep somebody from using it: faint text, a control without a name, a
// repeated id, or content that is wider than the window.
const problems = [];
const root = document.querySelector("dialog[open]") ?? document.body;
const channels = colour => colour.match(/[\d.]+/g).map(Number);

function luminance(colour) {
    const [red, green, blue] = colour.map(value => value / 255)
        .map(value => value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4);
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

function background(element) {
    const box = element.closest("g")?.querySelector(":scope > .box");
    const [red, green, blue, alpha = 1] = channels(box ? getComputedStyle(box).fill : getComputedStyle(element).backgroundColor);
    if (alpha === 1) return [red, green, blue];
    return background(element.parentElement).map((below, index) => below * (1 - alpha) + [red, green, blue][index] * alpha);
}

for (const element of root.querySelectorAll("*")) {
    if (!element.checkVisibility() || element.localName === "title") continue;
    if ([...element.childNodes].some(child => child.data?.trim())) {
        const style = getComputedStyle(element);
        const ink = channels(element instanceof SVGElement ? style.fill : style.color);
        const [dark, light] = [luminance(ink), luminance(background(element))].sort((one, two) => one - two);
        // WCAG 2, level AA.
        const contrast = (light + 0.05) / (dark + 0.05);
        if (contrast < 4.5) problems.push(`the contrast of "${element.textContent}" is ${contrast.toFixed(1)}`);
    }
    const name = element.getAttribute("aria-label") || element.labels?.[0]?.textContent ||
        (element.matches("a, button, summary") && element.textContent);
    if (element.matches("a, button, summary, input, select, progress, table, [role=img]") && !name) {
        problems.push(`no name: ${element.outerHTML.slice(0, 80)}`);
    }
    if (element.id && document.getElementById(element.id) !== element) problems.push(`the id ${element.id} is repeated`);
}
if (document.documentElement.scrollWidth > window.innerWidth) problems.push("the page is wider than the window");
return problems;
