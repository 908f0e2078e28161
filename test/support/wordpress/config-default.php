<?php
define('DB_HOST', 'db');
define('DB_NAME', 'app');
define('DB_USER', 'app');
define('DB_PASSWORD', getenv('DB_PASSWORD'));
define('WP_CONTENT_DIR', '/var/lib/wordpress/wp-content');
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
