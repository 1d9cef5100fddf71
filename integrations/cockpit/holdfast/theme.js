// Follows the style that the user chose in Cockpit's session menu. It runs before the first paint.
(() => {
    const systemIsDark = window.matchMedia("(prefers-color-scheme: dark)");
    function follow(style) {
        const choice = style || localStorage.getItem("shell:style") || "auto";
        const isDark = choice === "dark" || (choice === "auto" && systemIsDark.matches);
        document.documentElement.classList.toggle("dark", isDark);
    }
    window.addEventListener("storage", () => follow());
    window.addEventListener("cockpit-style", event => follow(event.detail?.style));
    systemIsDark.addEventListener("change", () => follow());
    follow();
})();
