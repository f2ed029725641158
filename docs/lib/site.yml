# The settings of the site's generator. build_site.py adds the navigation.
site_name: AMAS
docs_dir: pages
site_dir: site
use_directory_urls: false
extra_css: [site.css]
extra:
  generator: false
theme:
  # Web fonts would come from another host.
  font: false
  features: [content.code.copy, content.tabs.link, navigation.footer, navigation.prune, search.highlight, toc.follow]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, toggle: {icon: lucide/sun, name: Use the dark theme}}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, toggle: {icon: lucide/moon, name: Use the light theme}}
markdown_extensions:
  - attr_list
  - sane_lists
  - tables
  - toc: {permalink: true, toc_depth: 3}
  - pymdownx.escapeall
  - pymdownx.highlight
  - pymdownx.superfences
  - pymdownx.tabbed: {alternate_style: true}
