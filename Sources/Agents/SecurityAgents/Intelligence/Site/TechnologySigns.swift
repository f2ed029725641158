/// Signs that one piece of software or one service leaves, and no other.
enum TechnologySigns {
    /// Names of headers.
    static let headers: [(header: String, name: String)] = [
        ("cf-ray", "Cloudflare"), ("x-amz-cf-id", "Amazon CloudFront"), ("x-vercel-id", "Vercel"),
        ("x-nf-request-id", "Netlify"), ("x-github-request-id", "GitHub Pages"), ("x-fastly-request-id", "Fastly"),
        ("fly-request-id", "Fly.io"), ("x-azure-ref", "Azure Front Door"), ("x-varnish", "Varnish"),
        ("x-drupal-cache", "Drupal"), ("x-shopify-stage", "Shopify"), ("x-aspnet-version", "ASP.NET"),
    ]

    /// Names of cookies that frameworks set unless they are told otherwise.
    static let cookies = [
        "PHPSESSID": "PHP", "JSESSIONID": "Java servlets", "ASP.NET_SessionId": "ASP.NET",
        "laravel_session": "Laravel", "connect.sid": "Express", "ci_session": "CodeIgniter", "__cf_bm": "Cloudflare",
    ]

    /// Parts of the addresses of scripts and styles, in lower case.
    static let parts: [(mark: String, name: String)] = [
        ("/wp-content/", "WordPress"), ("/wp-includes/", "WordPress"), ("/_next/static/", "Next.js"),
        ("/_nuxt/", "Nuxt"),
        ("cdn.shopify.com/", "Shopify"), ("js.stripe.com/", "Stripe"),
        ("googletagmanager.com/gtm.js", "Google Tag Manager"),
        ("googletagmanager.com/gtag/", "Google Analytics"), ("google-analytics.com/", "Google Analytics"),
        ("static.cloudflareinsights.com/", "Cloudflare Web Analytics"), ("plausible.io/js/", "Plausible"),
        ("/matomo.js", "Matomo"), ("/piwik.js", "Matomo"), ("static.hotjar.com/", "Hotjar"),
        ("js.hs-scripts.com/", "HubSpot"), ("connect.facebook.net/", "Meta Pixel"),
    ]

    /// Libraries whose files carry their version.
    static let libraries: [(mark: String, name: String)] = [
        ("jquery", "jQuery"), ("bootstrap", "Bootstrap"), ("vue", "Vue"), ("react-dom", "React"),
        ("angular.js", "AngularJS"), ("angularjs", "AngularJS"), ("lodash", "Lodash"),
    ]
}
